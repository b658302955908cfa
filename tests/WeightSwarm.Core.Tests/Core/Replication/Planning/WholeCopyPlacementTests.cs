using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Ranking;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>Each copy of a model goes to as few nodes as possible, and no node can hold up a repair for long.</summary>
public sealed class WholeCopyPlacementTests
{
    private const int Slices = 40, Worker = 10, Viewer = 11;
    private const long GiB = 1L << 30, Minute = 60_000;

    private static readonly TimingProfile _timings = TimingProfile.Real;

    /// <summary>Nodes 1 to <paramref name="holders"/> hold the whole model.</summary>
    private static SwarmFixture CreateSwarm(int holders, int copies)
    {
        var swarm = new SwarmFixture().WithCopies(copies, timings: _timings).With(SwarmFixture.Model(0, Slices, GiB))
            .Nodes(1, holders).Nodes(Worker, Viewer);
        for (var node = 1; node <= holders; node++) swarm.Holds(node, [.. Enumerable.Range(0, Slices)]);
        return swarm;
    }

    /// <summary>Makes a node hold the first slices and report progress on the next one at the given time.</summary>
    private static SwarmFixture AddWorker(SwarmFixture swarm, int held, long atMs, int node = Worker) =>
        swarm.Holds(node, [.. Enumerable.Range(0, held)]).Claims(node, held, progress: 50, quietMs: -atMs);

    /// <summary>Plans at regular intervals. Returns when the node first takes a slice, or null.</summary>
    private static long? FindFirstTakeMs(Func<long, SwarmView> getView, long stepMs, long endMs)
    {
        var planner = new ReplicationPlanner();
        for (long ms = 0; ms <= endMs; ms += stepMs)
            if (planner.Plan(getView(ms), SwarmFixture.CreateSituation(), SwarmFixture.Now.Plus(ms)).Steps
                .Any(step => step.Action == ReplicationPlanAction.Take))
                return ms;
        return null;
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 1)]
    [InlineData(5, 4)]
    public void Loop_DonorsWithSpaceForTheModel_EndWithWholeCopies(int copies, int holders)
    {
        for (ulong seed = 1; seed <= 2; seed++)
        {
            var loop = new ClosedLoop(new LoopOptions
            {
                Seed = seed,
                Nodes = 9,
                Slices = 96,
                Copies = copies,
                InitialHolders = holders,
                PlanMs = 1_000,
            });
            while (loop.CopiesBySlice.Min() < copies && loop.ElapsedMs < 120_000) loop.Run(1_000);
            var held = Enumerable.Range(0, 9).Select(loop.CountHeldBy).ToList();
            Assert.True(held.Count(slices => slices == 96) == copies, $"seed {seed}: {string.Join(' ', held)}");
        }
    }

    [Fact]
    public void Loop_NoDonorHasSpaceForTheModel_EachFillsUpBeforeTheNextStarts()
    {
        const ulong Seed = 3;
        var loop = new ClosedLoop(new LoopOptions
        {
            Seed = Seed,
            Nodes = 12,
            Slices = 96,
            Copies = 4,
            InitialHolders = 3,
            CapacityBytes = 40 * (64L << 20),
            PlanMs = 1_000,
        });
        while (loop.CopiesBySlice.Min() < 4 && loop.ElapsedMs < 120_000) loop.Run(1_000);
        var held = Enumerable.Range(3, 9).Select(loop.CountHeldBy).Where(slices => slices > 0).Order().ToList();
        Assert.True(held.SequenceEqual([16, 40, 40]), $"seed {Seed}: {string.Join(' ', held)}");
    }

    [Fact]
    public void Order_PutsPartialHoldersFirst_ThenNodesWithSpaceForTheModel()
    {
        var view = CreateSwarm(3, 4).Node(20, free: 39 * GiB).Holds(20, 0).Node(21, free: 40 * GiB)
            .Node(22, free: 2 * GiB).Holds(22, 1).Node(23, free: 39 * GiB).Node(Worker, free: 0).Node(Viewer, free: 0);

        var first = Enumerable.Range(20, 4)
            .Select(node => FindFirstTakeMs(_ => view.SeenBy(node), Minute / 2, 30 * Minute)!.Value).ToList();

        Assert.Equal(first.Order().Distinct(), first);
    }

    [Fact]
    public void Claims_CarryTheScoreOfTheirGroup()
    {
        var view = CreateSwarm(3, 4).SeenBy(Viewer);
        var weight = RendezvousHashing.GetWeight(view.Nodes[view.Self].FreeBytes);

        var steps = new ReplicationPlanner().Plan(view, SwarmFixture.CreateSituation(), SwarmFixture.Now).Steps;

        Assert.Equal(Slices, steps.Length);
        Assert.All(steps, step => Assert.Equal(RendezvousHashing.ComputeScore(
            view.EpochSalt, RendezvousHashing.GetGroupKey(view.Models[0].Entry, step.Slice), view.Self, weight),
            step.Score));
    }

    [Fact]
    public void Fetcher_MakingProgress_IsNotReplacedBeforeTheMaxFetchTime()
    {
        var step = _timings.BelowTarget.ClaimTtlMs / 2;

        var takeMs = FindFirstTakeMs(
            ms => AddWorker(CreateSwarm(3, 4), 1 + (int)(ms / step), ms).SeenBy(Viewer), step, 30 * step);

        Assert.Equal(_timings.BelowTarget.MaxFetchMs + step, takeMs);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Fetcher_ThatStallsOrOnlyReportsProgress_IsReplacedAfterTheClaimTimeout(bool reportsProgress)
    {
        var ttl = _timings.FewCopies.ClaimTtlMs;

        var takeMs = FindFirstTakeMs(
            ms => AddWorker(CreateSwarm(2, 3), 5, reportsProgress ? ms : 0).SeenBy(Viewer), Minute, 2 * ttl);

        Assert.InRange(takeMs!.Value, ttl, ttl + 2 * Minute);
    }

    [Theory]
    [InlineData(3, 17, false)]
    [InlineData(2, 17, true)]
    [InlineData(3, 16, true)]
    public void Fetcher_OfflineOvernight_IsReplacedOnlyIfTheRepairIsUrgentOrTheNetworkSmall(
        int holders, int members, bool isReplaced)
    {
        var swarm = CreateSwarm(holders, holders + 1).Nodes(Viewer + 1, Viewer + members - holders - 2, free: 0);
        var view = AddWorker(swarm, 5, 0).Node(Worker, absentMs: Minute).SeenBy(Viewer);

        Assert.Equal(isReplaced, FindFirstTakeMs(_ => view, 10 * Minute, 12 * 60 * Minute) is not null);
    }

    [Fact]
    public void LastCopyRepair_DoesNotRelyOnASingleFetcherOrSlowOnes()
    {
        var alone = FindFirstTakeMs(ms => AddWorker(CreateSwarm(1, 2), 5, ms).SeenBy(Viewer), 5_000, Minute);
        var slow = FindFirstTakeMs(
            ms => AddWorker(AddWorker(CreateSwarm(1, 3).Node(9), 5, ms), 5, ms, node: 9).SeenBy(Viewer), 5_000,
            10 * Minute);

        Assert.InRange(alone!.Value, 0, 2 * _timings.LastCopy.StepMs);
        Assert.InRange(slow!.Value - _timings.LastCopy.ClaimTtlMs, 0, 2 * _timings.LastCopy.StepMs);
    }

    [Fact]
    public void TwoNodes_StartingTheSameCopyConcurrently_OneCancels()
    {
        var swarm = CreateSwarm(3, 4).Claims(Worker, 0).Claims(Viewer, 8);

        var actions = new[] { (Node: Worker, Slice: 0), (Node: Viewer, Slice: 8) }.Select(racer =>
            new ReplicationPlanner().Plan(
                swarm.SeenBy(racer.Node), SwarmFixture.CreateSituation(fetching: SliceSet.Create([racer.Slice])),
                SwarmFixture.Now).Steps.Single(step => step.Slice == racer.Slice).Action);

        Assert.Equal([ReplicationPlanAction.Fetch, ReplicationPlanAction.Cancel], actions.Order());
    }

    [Fact]
    public void Fetchers_HoweverMany_MustAllProveProgress()
    {
        var swarm = CreateSwarm(1, 5).Nodes(20, 29).Node(Worker, free: 0);
        for (var node = 20; node < 30; node++) swarm.Claims(node, node, quietMs: _timings.LastCopy.ClaimTtlMs / 2);

        var plan = new ReplicationPlanner()
            .Plan(swarm.SeenBy(Viewer), SwarmFixture.CreateSituation(), SwarmFixture.Now);

        Assert.Equal(10, plan.ClaimChecks.Length);
    }

    [Fact]
    public void Node_WithSpaceForOneOfTwoModels_StartsOnlyOne()
    {
        // This node ranks first for both models, and its claim limit allows all 16 slices.
        const long SliceBytes = GiB / 16;
        var swarm = new SwarmFixture().WithCopies(4, timings: _timings).Nodes(1, 3).Node(Viewer)
            .Nodes(20, 29, free: 8 * SliceBytes);
        for (var model = 0; model < 2; model++)
        {
            swarm.With(SwarmFixture.Model(model, 8, SliceBytes));
            for (var node = 1; node <= 3; node++) swarm.Holding(node, [.. SliceSet.All(8).Slices], [], model);
        }
        var (view, own) = (swarm.SeenBy(Viewer), SwarmFixture.CreateSituation(12 * SliceBytes));
        var planner = new ReplicationPlanner();

        planner.Plan(view, own, SwarmFixture.Now);
        var taken = planner.Plan(view, own, SwarmFixture.Now.Plus(_timings.BelowTarget.ConfirmMs + 5 * Minute)).Steps
            .Where(step => step.Action == ReplicationPlanAction.Take).ToList();

        Assert.Equal(8, taken.Count);
        Assert.Single(taken.DistinctBy(step => step.Model));
    }
}
