using System.Collections.Immutable;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// A network above the sharding threshold. Each node receives records for only some of the eight buckets, yet every
/// model must reach its replica target, and regain it after 30% of the nodes die. The unsharded variant is the
/// baseline.
/// </summary>
internal sealed class Sharded(string name, int above, int below) : Scenario
{
    private const int Models = 40, Slices = 4, Copies = 5;

    public override string Name => name;
    public override string Description => $"40 models in 8 buckets, sharded above {above} nodes; a get; 30 % die";
    public override int DefaultNodes => 64;
    protected override ReplicationPolicy Policy => new(Copies, TimingProfile.Real, FailureDomainRule.Node, 128 * MiB);

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) => new(seed, nodes, Policy, trace)
    {
        Buckets = new BucketRules(above, below, 3),
        FetchStepMs = 10 * Second,
        FetchTimeoutMs = 5 * Minute,
        DownBytesPerSecond = 25_000_000,
        UpBytesPerSecond = 10_000_000,
    };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 400L << 30);
        StartAll(world);
        world.RunFor(30 * Minute);
        if (world.Live.Any(n => n.Core.Buckets is null == above < world.Nodes.Length))
            throw new ScenarioFailedException("not all nodes are in the same mode");
        for (var model = 0; model < Models; model++)
            world.AddModel((int)world.Random.NextBelow(world.Nodes.Length), model, Slices, 128 * MiB);
        figures["s to target copies"] = WaitForCopies(world, Copies, Day / 2) / Second;
        WaitForBucketRecords(world, 30 * Minute);
        Measure(world, figures);
        AssertNoFetchActivity(world, Hour);
        GetFromOutside(world, figures);
        RestartSome(world);

        foreach (var victim in PickThirtyPercent(world)) world.Stop(victim, hostToo: true);
        figures["fewest copies after the crash"] = world.GetMinCopies();
        figures["h to target copies again"] = WaitForCopies(world, Copies, 12 * Day) / Hour;
        WaitForBucketRecords(world, Hour);
        figures["surplus after the repair"] = world.CountSurplusCopies();
    }

    private static void WaitForBucketRecords(SimWorld world, long withinMs) => world.RunUntil(
        "every node has its records", withinMs, 10 * Second, () => world.FindRecordMismatch(Minute) is null,
        () => world.FindRecordMismatch(Minute) ?? "");

    private static void Measure(SimWorld world, SortedDictionary<string, long> figures)
    {
        world.RunFor(Day);
        var (bytes, startedMs) = (world.Metrics.TotalBytes, world.NowMs);
        world.RunFor(Day / 4);
        var nodes = world.Live.Count();
        figures["rest: bytes per node and hour"] =
            (world.Metrics.TotalBytes - bytes) * Hour / nodes / (world.NowMs - startedMs);
        figures["rest: records per node"] = world.Live.Sum(n => (long)n.Core.Records.Count()) / nodes;
        figures["rest: bytes of records per node"] =
            world.Live.Sum(n => n.Core.Records.Sum(r => (long)r.Bytes.Length)) / nodes;
        figures["rest: buckets of 10 nodes"] = 10 * world.CountSubscriptions() / nodes;
        figures["rest: streams of 10 nodes"] = 10 * world.Live.Sum(n => (long)n.Core.SessionCount) / nodes;
    }

    /// <summary>Checks that restarted daemons receive the same buckets as before and start no fetches.</summary>
    private static void RestartSome(SimWorld world)
    {
        var fetches = world.Metrics.FetchesStarted;
        foreach (var node in world.Random.Pick(world.Nodes.Length, 8))
        {
            world.Stop(node, hostToo: false);
            world.RunFor(10 * Second);
            world.Start(node, world.PickLiveNode());
        }
        world.RunFor(30 * Minute);
        WaitForBucketRecords(world, 10 * Minute);
        if (world.Metrics.FetchesStarted > fetches)
            throw new ScenarioFailedException($"{world.Metrics.FetchesStarted - fetches} fetches after restarts");
    }

    /// <summary>Requests a model on a node that is not subscribed to its bucket and knows only its entry.</summary>
    private static void GetFromOutside(SimWorld world, SortedDictionary<string, long> figures)
    {
        var (node, entry) = world.Live.SelectMany(n => world.Entries.Select(e => (n, e)))
            .FirstOrDefault(p => p.n.Core.Buckets?.Contains(p.n.Core.GetBucket(p.e.ModelId)) == false);
        if (node is null) return;
        if (CountKnownHolders(node, entry) > 0)
            throw new ScenarioFailedException("holders are known outside the subscribed buckets");
        node.Handle(new CoreInput.WantedModelsChanged([entry.ModelId]), EventKind.Start);
        figures["s until a get sees the holders"] = world.RunUntil(
            "a get sees the holders", 15 * Minute, Second, () => CountKnownHolders(node, entry) >= Copies) / Second;
        WaitForBucketRecords(world, 10 * Minute);
        node.Handle(new CoreInput.WantedModelsChanged(ImmutableSortedSet<Hash256>.Empty), EventKind.Start);
        world.RunFor(2 * Hour);
        WaitForBucketRecords(world, 10 * Minute);
    }

    private static int CountKnownHolders(SimNode node, CatalogueEntry entry) =>
        node.Core.View!.Models.Single(m => m.Entry.ModelId == entry.ModelId).Holders.Length;
}
