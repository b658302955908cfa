using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// All nodes lose power simultaneously during downloads, and one disk in ten lies about flushing. Every verified and
/// flushed slice must be advertised again, after re-verification if it is suspect.
/// </summary>
internal sealed class Blackout : RealScenario
{
    private const int Rounds = 3, SmallSlices = 8;

    public override string Name => "power-all";
    public override string Description =>
        "all nodes lose power together, three times, during downloads; everything is recovered";
    public override int DefaultNodes => 20;

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) =>
        PowerCuts.CreateSlowFlushWorld(seed, nodes, Policy, trace);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        PowerCuts.MakeDisksLie(world);
        SetQuota(world, 100L << 30);
        StartAll(world);
        world.RunFor(10 * Minute);
        var (recovered, suspect) = (0L, 0L);
        for (var round = 0; round < Rounds; round++)
        {
            world.AddModel(world.PickLiveNode(), round, SmallSlices, 128 * MiB);
            world.RunFor(12 * Minute + world.Random.NextBelow(20 * Minute));
            var before = world.Nodes.ToDictionary(n => n, n => n.Disk.Intact.Keys.ToList());
            foreach (var node in world.Nodes) world.CutPower(node.Number);
            PowerCuts.AssertNothingLost(world);
            world.RunFor(world.Random.NextBelow(2 * Hour));
            suspect += RestartAll(world);
            world.RunFor(10 * Minute);
            foreach (var (node, slices) in before.Where(b => !b.Key.Disk.Lies))
                recovered += AssertAllHeld(node, slices);
        }
        figures["verified copies that came back"] = recovered;
        figures["copies read first"] = suspect;
        AssertConverges(world, figures, 10 * Minute);
        AssertNothingReleased(world);
    }

    private static int RestartAll(SimWorld world)
    {
        var suspect = 0;
        foreach (var node in world.Nodes)
        {
            var number = node.Number;
            world.In(world.Random.NextBelow(10 * Minute), () =>
            {
                world.Start(number, 0);
                suspect += node.Disk.Suspect.Count;
            });
        }
        world.RunFor(10 * Minute);
        return suspect;
    }

    private static int AssertAllHeld(SimNode node, List<(Core.Common.Values.Hash256 Model, int Slice)> slices)
    {
        foreach (var (model, slice) in slices)
            if (!node.Core.Held.TryGetValue(model, out var held) || !held.Contains(slice))
                throw new ScenarioFailedException($"n{node.Number} flushed slice {slice} but no longer holds it");
        return slices.Count;
    }
}
