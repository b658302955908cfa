using FsCheck.Xunit;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning.Allocation;

/// <summary>Assignment of slices to nodes when there is not enough space for all the copies needed.</summary>
public sealed class SpaceAllocationTests
{
    private const long Slice = 64 << 20, Hour = 3_600_000;

    [Fact]
    public void CopyThatCannotBeCompleted_IsSkipped_AndOthersSpanNodes() =>
        Assert.Equal([0, 40, 25], new FullSwarm(35, 35).Model(80).Model(40).Model(25).CountAllocated());

    [Fact]
    public void EntryWithEmptySlices_IsAllocatedLikeAnyOther() => Assert.Equal(
        [3],
        new FullSwarm(1).Model(3).With(model => model with { Entry = model.Entry with { SliceLeaves = [0, 0, 1] } })
            .CountAllocated());

    [Fact]
    public void BegunCopy_IsFinishedFirst() => Assert.Equal(
        [0, 30], new FullSwarm(45).Model(40).Origin(OriginStatus.Gone).Model(31).Part(1, 0, 1).CountAllocated());

    [Fact]
    public void FirstCopiesFromOrigins_GoBeforeSecondCopies_InTheOrderOfCataloguing() => Assert.Equal(
        [0, 9, 0], new FullSwarm(4, 4, 4).Model(6).AtOrigin(9).AtOrigin(12).Target(9).CountAllocated());

    [Fact]
    public void ArrivedSlices_GetNoSecondReplica_WhileThisNodeCannotUseTheOrigin()
    {
        var swarm = new FullSwarm(6, 6, 0).AtOrigin(12).Part(3, 0, 4)
            .With(model => model with { Entry = model.Entry with { IsArriving = true } });

        var allocation = new SpaceAllocation(
            new PlannerNodeTable(swarm.View, SwarmFixture.Now), swarm.View.Models, new() { Origins = [] });

        var slices = allocation.Models.Single().Runs.SelectMany(run => run.Takers.SelectMany(_ => run.Slices));
        Assert.Equal(Enumerable.Range(4, 8), slices);
    }

    [Fact]
    public void PartWithOneReplica_GoesBeforeABegunThirdCopy() => Assert.Equal(
        [0, 1], new FullSwarm(0, 1).Model(9, 1).Part(2, 0, 8).Model(9).Part(1, 0, 8).CountAllocated());

    [Fact]
    public void Order_IsFewestCopies_ThenVanished_ThenHigherTarget()
    {
        int[] Allocate(int free) => new FullSwarm(0, free).Model(1, 1).Origin(OriginStatus.Gone).Target(9)
            .Model(1).Model(1).Target(6).Model(1).Origin(OriginStatus.Gone).Target(2).CountAllocated();

        Assert.Equal([[0, 0, 0, 1], [0, 0, 1, 1], [0, 1, 1, 1], [1, 1, 1, 1]], Enumerable.Range(1, 4).Select(Allocate));
    }

    [Theory]
    [InlineData(8, 0, false, 0)]
    [InlineData(8, 10, false, 20)]
    [InlineData(8, 0, true, 19)]
    [InlineData(30, 0, true, 0)]
    public void SpaceOfAnOfflineNode_Counts_IfItIsExpectedBack(
        int absentHours, int usualHours, bool isBegun, int slices)
    {
        var swarm = new FullSwarm(10, 10).Model(20).Part(1, 0, isBegun ? 1 : 0).Node(2, node => node with
        {
            AbsentSinceMs = SwarmFixture.NowMs - absentHours * Hour,
            UsualAbsenceMs = usualHours * Hour,
        });

        Assert.Equal([slices], swarm.CountAllocated());
    }

    [Theory]
    [InlineData(99, 10)]
    [InlineData(100, 0)]
    public void Claim_IsDeductedFromFreeSpace_UnlessThatWasPublishedLater(long claimedMs, int slices)
    {
        var claim = new FetchClaim(SwarmFixture.Id(2), 0, 1, 0, SwarmFixture.NowMs) { ClaimedMs = claimedMs };
        var swarm = new FullSwarm(0, 10).Node(2, node => node with { DescribedMs = 100 })
            .Model(1).With(model => model with { Claims = [claim] }).Model(10);

        Assert.Equal([0, slices], swarm.CountAllocated());
    }

    [Fact]
    public void SlicesThatAnOwnerHandsOver_AreTakenOneByOne() => Assert.Equal(
        [4],
        new FullSwarm(4, 0).Model(10, 2).Target(2).Node(2, node => node with { Draining = true }).CountAllocated());

    [Fact]
    public void Plan_ForACopyThatCannotBeCompleted_CancelsItsFetch_AndSaysWhatIsMissing()
    {
        var claim = new FetchClaim(SwarmFixture.Id(1), 0, 1, 0, SwarmFixture.NowMs);
        var swarm = new FullSwarm(7).Model(10).With(model => model with { Claims = [claim] });

        var steps = swarm.Plan(fetching: SliceSet.All(1)).Steps.ToLookup(step => step.Slice == 0);

        Assert.Equal(ReplicationPlanAction.Cancel, steps[true].Single().Action);
        Assert.Equal(
            (ReplicationPlanAction.Blocked, "no space for a whole copy: the network needs 2.1 GB more"),
            steps[false].Select(step => (step.Action, step.Reason)).Distinct().Single());
    }

    [Theory]
    [InlineData(9, true)]
    [InlineData(10, false)]
    public void Reports_CallANodeFull_IfItsSpaceCompletesNoCopy(int free, bool isFull)
    {
        var view = new FullSwarm(free).Model(10).View;

        Assert.Equal(isFull, new UnplaceableSliceFinder(view, SwarmFixture.Now).Find(view.Models[0]) is not null);
    }

    [Fact]
    public void NextCopy_IsTheCheapestOfThoseWithTheFewestCopies()
    {
        var view = new FullSwarm(0, 5).Model(70).Model(30).Model(6, 1).View;

        Assert.Equal(
            new CopyShortfall(view.Models[1].Entry, 1, 25 * FullSwarm.Slice),
            SpaceShortfallCalculator.FindNextCopy(view, SwarmFixture.Now));
    }

    [Property]
    public void Allocation_AddsOnlyWholeCopies_WithinEachNodesSpace_AndTheNamedDonationCompletesOne(ulong seed)
    {
        var random = new SplitMix64(seed);
        int Draw(int bound) => (int)random.NextBelow(bound);
        int[] free = [.. Enumerable.Range(0, 1 + Draw(5)).Select(_ => Draw(30)), 0];
        var swarm = new FullSwarm(free);
        for (var left = 1 + Draw(6); left > 0; left--)
            swarm.Model(1 + Draw(40), [.. Enumerable.Range(1, free.Length - 1).Where(_ => Draw(4) == 0)]);

        var models = swarm.Allocate().Models.ToList();

        Assert.All(models, model => Assert.Single(model.Runs.DistinctBy(run => run.Copies)));
        var runs = models.SelectMany(model => model.Runs).ToList();
        Assert.All(free, (slices, at) =>
            Assert.InRange(runs.Where(run => run.Takers.Contains(at + 1)).Sum(run => run.Count), 0, slices));
        if (SpaceShortfallCalculator.FindNextCopy(swarm.View, SwarmFixture.Now) is not { Copies: 1 } next) return;
        swarm.Node(free.Length, node => node with { FreeBytes = next.MissingBytes });
        Assert.True(SumDoubled(swarm.Allocate().Models) > SumDoubled(models));

        static long SumDoubled(IEnumerable<ModelAllocation> all) =>
            all.Where(model => model.Runs[0].Copies > 1).Sum(model => model.View.Entry.Bytes);
    }

    [Fact]
    public void Plan_ScarceSpace_AssignsEachNodeADifferentSlice()
    {
        // Three nodes with space for 1.5 slices each, and three slices that each need two more copies.
        var swarm = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, 3)).Nodes(1, 3, free: Slice * 3 / 2)
            .Node(9).Holds(9, 0, 1, 2);
        var plans = Enumerable.Range(1, 3).Select(viewer => new ReplicationPlanner()
            .Plan(swarm.SeenBy(viewer), SwarmFixture.CreateSituation(Slice * 3 / 2), SwarmFixture.Now).Steps).ToList();
        Assert.Equal([0, 1, 2], plans.Select(steps => steps.MinBy(s => s.DueInMs)!.Slice).Order());
        // A node waits two passes for its assigned slice, to see existing claims, and two more for the other slices, to
        // see the other nodes' claims.
        var (own, others) = (2 * TimingProfile.Drill.PlanMs, 4 * TimingProfile.Drill.PlanMs);
        Assert.All(
            plans, steps => Assert.InRange(steps.Min(s => s.DueInMs), own, own + TimingProfile.Drill.LastCopy.StepMs));
        Assert.All(plans, steps => Assert.Equal(2, steps.Count(s => s.DueInMs > others)));
    }

    [Fact]
    public void Plan_ScarceSpace_PlacesSecondCopiesBeforeThirdOnes()
    {
        // Slices 0 and 1 have two copies, and slices 2 and 3 have one. Two nodes have space for one slice each.
        var swarm = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, 4)).Nodes(1, 2, free: Slice)
            .Node(8, free: 0).Node(9, free: 0).Holds(8, 0, 1).Holds(9, 0, 1, 2, 3);
        var first = Enumerable.Range(1, 2).Select(viewer => new ReplicationPlanner()
            .Plan(swarm.SeenBy(viewer), SwarmFixture.CreateSituation(Slice), SwarmFixture.Now)
            .Steps.Where(s => s.Action != ReplicationPlanAction.Blocked).MinBy(s => s.DueInMs)!.Slice);
        Assert.Equal([2, 3], first.Order());
    }
}
