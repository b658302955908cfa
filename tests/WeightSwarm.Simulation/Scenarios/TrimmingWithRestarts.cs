using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>No machine runs for as long as a surplus must last, and the surplus must still be trimmed.</summary>
internal sealed class TrimmingWithRestarts : RealScenario
{
    public override string Name => "trim-restarts";
    public override string Description => "a target drops from 5 to 1 on machines that are all off for 20 hours a day";
    public override int DefaultNodes => 5;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        const int Floor = 1 + ReleaseProcedure.TrimMargin;
        SetQuota(world, 4096 * MiB);
        StartAll(world);
        world.RunFor(10 * Minute);
        var entry = world.AddModel(0, 1, Slices, 128 * MiB);
        WaitForCopies(world, Copies, Day);
        world.ChangeCopies(0, entry.ModelId, 1);
        var days = 0;
        for (; world.Releases.Released.Proven < (Copies - Floor) * Slices; days++)
        {
            if (days == 35) throw new ScenarioFailedException($"after {days} days: {world.DescribeCopies()}");
            world.RunFor(4 * Hour);
            foreach (var node in world.Nodes) world.Stop(node.Number, hostToo: true);
            world.RunFor(20 * Hour);
            foreach (var node in world.Nodes) world.Start(node.Number, node.Number == 0 ? 1 : 0);
        }
        figures["days to trim"] = days;
        if (world.GetMinCopies() != Floor) throw new ScenarioFailedException(world.DescribeCopies());
    }
}
