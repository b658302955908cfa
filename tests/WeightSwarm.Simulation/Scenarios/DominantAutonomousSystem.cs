using System.Net;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// An open network with 80% of its capacity in one autonomous system (AS), as reported by the nodes. No slice may have
/// more than half of its replicas there. When all but one of the other nodes die, replicas are placed there anyway.
/// </summary>
internal sealed class DominantAutonomousSystem : RealScenario
{
    private const int MaxCopiesInAs = (Copies + 1) / 2;

    public override string Name => "one-as";
    public override string Description =>
        "8 in 10 nodes share one autonomous system, then all others but one die; real timings";
    public override int DefaultNodes => 20;
    protected override ReplicationPolicy Policy => base.Policy with { Domains = FailureDomainRule.Subnet };

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace)
    {
        var world = base.Build(seed, nodes, trace);
        foreach (var node in world.Nodes)
        {
            world.Net.SetAddress(node.Number, new IPAddress([20, (byte)node.Number, 7, 1]));
            (node.Asn, node.Country) = (node.Number % 10) switch { 8 => (2u, "FR"), 9 => (3u, "NL"), _ => (1u, "DE") };
        }
        return world;
    }

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 100L << 30);
        StartAll(world);
        world.RunFor(10 * Minute);
        for (var model = 0; model < Models; model++) AddModel(world, model);
        WaitForCopies(world, Copies, Hour);
        figures["slices above the share"] = CountSlicesAboveShare(world);
        if (CountSlicesAboveShare(world) > 0)
            throw new ScenarioFailedException($"more than {MaxCopiesInAs} copies of a slice are in AS1");
        AddModelBurst(world, figures);

        foreach (var node in world.Nodes.Where(n => n.Asn > 1).SkipLast(1)) world.Stop(node.Number, hostToo: true);
        AssertConverges(world, figures, 30 * Minute);
        figures["slices above the share when it is alone"] = CountSlicesAboveShare(world);
        world.RunFor(Hour);
        AssertNoFetchActivity(world, Day);
        AssertNothingReleased(world);
    }

    private static void AddModel(SimWorld world, int model)
    {
        world.AddModel((int)world.Random.NextBelow(world.Nodes.Length), model, Slices, 128 * MiB);
        WaitForCopies(world, Copies, Hour);
    }

    /// <summary>
    /// Adds models in a burst. Nodes outside the AS cannot fetch their share in time, and those inside wait for them
    /// only briefly.
    /// </summary>
    private static void AddModelBurst(SimWorld world, SortedDictionary<string, long> figures)
    {
        for (var model = Models; model < 2 * Models; model++)
            world.AddModel((int)world.Random.NextBelow(world.Nodes.Length), model, Slices, 128 * MiB);
        WaitForCopies(world, Copies, Day / 2);
        world.RunFor(Day + Hour);
        figures["slices above the share, added at once"] = CountSlicesAboveShare(world);
        figures["slices"] = world.Entries.Sum(e => e.Slices);
    }

    private static int CountSlicesAboveShare(SimWorld world) =>
        CountCopiesOn(world, node => world.Nodes[node].Asn == 1).Values.Count(copies => copies > MaxCopiesInAs);
}
