using System.Collections.Immutable;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>Unless a test specifies otherwise, node 1 plans and node 9 holds the data.</summary>
public sealed class ReplicationPlannerTests
{
    private const long Slice = 64 << 20;

    private static SwarmFixture OneSlice(int copies = 2, FailureDomainRule domains = FailureDomainRule.Node) =>
        new SwarmFixture().WithCopies(copies, domains).With(SwarmFixture.Model(0, 1)).Node(1).Node(9).Holds(9, 0);

    /// <summary>Three copies of four count. The fourth may return, but its node has no record.</summary>
    private static SwarmFixture OneHolderMissing() => OneSlice(4).Nodes(7, 8).Holds(8, 0).Holds(7, 0).Holds(6, 0);

    private static ReplicationPlanStep GetStep(
        SwarmFixture swarm, LocalPlannerInput? own = null, long afterMs = 0, ReplicationPlanner? planner = null) =>
        Assert.Single((planner ?? new ReplicationPlanner())
            .Plan(swarm.SeenBy(1), own ?? SwarmFixture.CreateSituation(), SwarmFixture.Now.Plus(afterMs)).Steps);

    /// <summary>Returns the step that the same planner gives once its wait is over.</summary>
    private static ReplicationPlanStep GetStepWhenDue(SwarmFixture swarm, LocalPlannerInput? own = null)
    {
        var planner = new ReplicationPlanner();
        var step = GetStep(swarm, own, 0, planner);
        return step.Action == ReplicationPlanAction.Wait ? GetStep(swarm, own, step.DueInMs, planner) : step;
    }

    [Fact]
    public void Plan_MissingCopyAndNoOtherCandidate_StartsAFetch()
    {
        var step = GetStepWhenDue(OneSlice());
        Assert.Equal(
            (ReplicationPlanAction.Take, RepairUrgency.LastCopy, Slice), (step.Action, step.Urgency, step.Bytes));
        Assert.Equal("1 copy of 2, 1 seen recently, 1 online, 0 being fetched: 1 more needed", step.Reason);
    }

    [Fact]
    public void Plan_EnoughCopies_HasNoSteps() =>
        Assert.Empty(new ReplicationPlanner()
            .Plan(OneSlice(1).SeenBy(1), SwarmFixture.CreateSituation(), SwarmFixture.Now).Steps);

    [Fact]
    public void Plan_HeldSliceAtItsTarget_IsKept()
    {
        var step = GetStep(OneSlice(2).Holds(1, 0), SwarmFixture.CreateSituation(held: SliceSet.All(1)));
        Assert.Equal((ReplicationPlanAction.Keep, "held; 2 copies of 2"), (step.Action, step.Reason));
    }

    [Fact]
    public void Plan_TopRankedCandidate_WaitsOnlyForTheJitter()
    {
        var step = GetStep(OneSlice().Holds(6, 0));
        Assert.Equal(ReplicationPlanAction.Wait, step.Action);
        Assert.InRange(step.DueInMs, 0, TimingProfile.Drill.LastCopy.StepMs / 5);
    }

    [Fact]
    public void Plan_Candidates_AreDueOneStepApart()
    {
        // Five candidates and one copy needed: each plans independently, and they get ranks 0 to 4.
        var swarm = OneSlice().Nodes(2, 5);
        var slots = Enumerable.Range(1, 5).Select(viewer =>
            Assert.Single(
                new ReplicationPlanner().Plan(swarm.SeenBy(viewer), SwarmFixture.CreateSituation(), SwarmFixture.Now)
                    .Steps)
                .DueInMs / 1000);
        Assert.Equal([0L, 1, 2, 3, 4], slots.Order());
    }

    [Fact]
    public void Plan_SeveralCopiesNeeded_TopCandidatesStartTogether()
    {
        var swarm = OneSlice(4).Nodes(2, 5);
        var slots = Enumerable.Range(1, 5).Select(viewer =>
            Assert.Single(
                new ReplicationPlanner().Plan(swarm.SeenBy(viewer), SwarmFixture.CreateSituation(), SwarmFixture.Now)
                    .Steps)
                .DueInMs / 1000);
        Assert.Equal([0L, 0, 0, 1, 2], slots.Order());
    }

    [Fact]
    public void Plan_NewClaim_DoesNotChangeOtherNodesTurns()
    {
        var swarm = OneSlice(3).Nodes(2, 5);
        for (var viewer = 1; viewer <= 5; viewer++)
        {
            var before = Assert.Single(
                new ReplicationPlanner().Plan(swarm.SeenBy(viewer), SwarmFixture.CreateSituation(), SwarmFixture.Now)
                    .Steps);
            if (before.DueInMs < 1000) continue;
            // Once one of the first two has claimed, there is one less copy needed and one less candidate.
            var first = Enumerable.Range(1, 5).First(n => n != viewer && IsFirst(swarm, n));
            var after = Assert.Single(new ReplicationPlanner().Plan(
                OneSlice(3).Nodes(2, 5).Claims(first, 0).SeenBy(viewer), SwarmFixture.CreateSituation(),
                SwarmFixture.Now).Steps);
            Assert.Equal(before.DueInMs, after.DueInMs);
        }
    }

    private static bool IsFirst(SwarmFixture swarm, int node) =>
        Assert.Single(
            new ReplicationPlanner().Plan(swarm.SeenBy(node), SwarmFixture.CreateSituation(), SwarmFixture.Now).Steps)
            .DueInMs < 1000;

    [Fact]
    public void Plan_UrgencyWithAConfirmationDelay_WaitsForItFirst()
    {
        var swarm = OneHolderMissing();
        var planner = new ReplicationPlanner();
        var step = GetStep(swarm, planner: planner);
        Assert.Equal(
            (ReplicationPlanAction.Wait, RepairUrgency.BelowTarget, "waiting 1 s to confirm that a copy is needed"),
            (step.Action, step.Urgency, step.Reason));
        Assert.Equal(ReplicationPlanAction.Wait, GetStep(swarm, null, 999, planner).Action);
        Assert.Equal(ReplicationPlanAction.Take, GetStep(swarm, null, 1_400, planner).Action);
    }

    [Fact]
    public void Plan_DeficitThatWentAway_IsForgotten()
    {
        var planner = new ReplicationPlanner();
        var thin = OneHolderMissing();
        GetStep(thin, planner: planner);
        Assert.Equal(1, planner.Waiting);
        Assert.Empty(
            planner.Plan(OneSlice(1).SeenBy(1), SwarmFixture.CreateSituation(), SwarmFixture.Now.Plus(500)).Steps);
        Assert.Equal(0, planner.Waiting);
        Assert.Equal(ReplicationPlanAction.Wait, GetStep(thin, null, 1_400, planner).Action);
    }

    [Fact]
    public void Plan_NoHolderOnline_IsBlockedInsteadOfWaiting()
    {
        var planner = new ReplicationPlanner();
        var swarm = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 1)).Node(1).Node(9, absentMs: 12_000)
            .Holds(9, 0);
        var step = GetStep(swarm, planner: planner);
        Assert.Equal(ReplicationPlanAction.Blocked, step.Action);
        Assert.Equal("no source: no copy is online; one was last seen 12 s ago", step.Reason);
        Assert.Equal(0, planner.Waiting);
    }

    [Fact]
    public void Plan_NoHolder_IsLost()
    {
        var step = GetStep(new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 1)).Node(1).Node(9));
        Assert.Equal((ReplicationPlanAction.Blocked, "lost: no known copy"), (step.Action, step.Reason));
    }

    [Fact]
    public void Plan_NoHolderButAnOrigin_FetchesAndCountsNoCopy()
    {
        var own = SwarmFixture.CreateSituation() with { Origins = [SwarmFixture.Model(0, 1).ModelId] };
        var swarm = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 1)).Node(1).Node(9);
        var step = GetStepWhenDue(swarm, own);
        Assert.Equal((ReplicationPlanAction.Take, RepairUrgency.LastCopy), (step.Action, step.Urgency));
        Assert.StartsWith("0 copies of 2, 0 seen recently, 0 online", step.Reason, StringComparison.Ordinal);
        Assert.Equal(
            ReplicationPlanAction.Blocked,
            GetStepWhenDue(swarm, own with { Origins = [SwarmFixture.Model(1, 1).ModelId] }).Action);
    }

    [Fact]
    public void Plan_HoldersWithoutRecords_IsNoSource() =>
        Assert.Equal("no source: no copy has been seen recently",
            GetStep(new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 1)).Node(1).Holds(9, 0)).Reason);

    [Fact]
    public void Plan_NoLocalSpace_ReportsTheSizes()
    {
        var step = GetStep(OneSlice().Node(2), SwarmFixture.CreateSituation(freeBytes: 14_200_000));
        Assert.Equal(
            (ReplicationPlanAction.Blocked, "no space: the part needs 67.1 MB, 14.2 MB free"),
            (step.Action, step.Reason));
    }

    /// <summary>A model that is served in place cannot grow, even if a donation has space.</summary>
    [Fact]
    public void Plan_NoSpaceForOneModel_BlocksOnlyThatModel()
    {
        var swarm = OneSlice().Node(2);
        var model = SwarmFixture.Model(0, 1).ModelId;
        var freeByModel = ImmutableSortedDictionary<Hash256, long>.Empty.Add(model, 14_200_000);
        var step = GetStep(swarm, SwarmFixture.CreateSituation() with { FreeBytesByModel = freeByModel });
        const string reason =
            "this node cannot store more of this model: it is unreadable, no longer shared, or in your own folder";
        Assert.Equal((ReplicationPlanAction.Blocked, reason), (step.Action, step.Reason));
        var other = freeByModel.Remove(model).Add(SwarmFixture.Model(1, 1).ModelId, 0);
        Assert.NotEqual(ReplicationPlanAction.Blocked,
            GetStep(swarm, SwarmFixture.CreateSituation() with { FreeBytesByModel = other }).Action);
    }

    [Theory]
    [InlineData(0, "0 B")]
    [InlineData(999, "999 B")]
    [InlineData(1_000, "1.0 kB")]
    [InlineData(999_900_000, "999.9 MB")]
    [InlineData(1_000_000_000, "1.0 GB")]
    public void Plan_NoSpace_GivesSizesInDecimalUnits(long freeBytes, string formatted)
    {
        var swarm = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 1, 1L << 40))
            .Nodes(1, 2, free: 1L << 41).Node(9).Holds(9, 0);
        Assert.Equal($"no space: the part needs 1.1 TB, {formatted} free",
            GetStep(swarm, SwarmFixture.CreateSituation(freeBytes)).Reason);
    }

    [Fact]
    public void Plan_NoSpaceOnAnyNode_ReportsThat()
    {
        var step = GetStep(OneSlice().Nodes(2, 5, free: 1_000_000), SwarmFixture.CreateSituation(freeBytes: 1_000_000));
        Assert.Equal("no node has space: all 5 nodes that could take it are full", step.Reason);
    }

    [Fact]
    public void Plan_HeldButBelowTarget_IsBlocked()
    {
        var step = GetStep(OneSlice(3).Holds(1, 0), SwarmFixture.CreateSituation(held: SliceSet.All(1)));
        Assert.Equal((ReplicationPlanAction.Blocked, "already held by this node"), (step.Action, step.Reason));
    }

    [Fact]
    public void Plan_CopyInTheSameDomain_IsBlocked()
    {
        const string Subnet = "v4:203.0.113.0/24";
        var step = GetStep(OneSlice(2, FailureDomainRule.Subnet).Node(1, subnet: Subnet).Node(9, subnet: Subnet));
        Assert.Equal("there is already a copy in the same subnet 203.0.113.0/24", step.Reason);
    }

    [Fact]
    public void Plan_CandidateInADomainWithACopy_IsNotWaitedFor()
    {
        var swarm = OneSlice(2, FailureDomainRule.Subnet).Node(9, site: "attic").Nodes(2, 5);
        for (var node = 2; node <= 5; node++) swarm.Node(node, site: "attic");
        Assert.InRange(GetStep(swarm).DueInMs, 0, 200);
    }

    [Theory]
    [InlineData("absent")]
    [InlineData("draining")]
    [InlineData("closed")]
    [InlineData("full")]
    [InlineData("claims")]
    public void Plan_CandidatesThatCannotHelp_AreNotWaitedFor(string why)
    {
        var swarm = OneSlice(8);
        for (var node = 2; node <= 8; node++)
        {
            if (why == "absent") swarm.Node(node, absentMs: 1_000);
            if (why == "draining") swarm.Node(node, draining: true);
            if (why == "closed") swarm.Node(node, closed: true);
            if (why == "full") swarm.Node(node, free: 1_000);
            if (why == "claims" && node < 8) swarm.Node(node).Claims(node, 0);
        }
        Assert.InRange(GetStep(swarm).DueInMs, 0, 200);
    }

    [Theory]
    [InlineData("health", "this machine is busy or its network is slow: copying is paused")]
    [InlineData("quiet", "just started: still finding other nodes")]
    public void Plan_DegradedOrJustStartedNode_Waits(string gate, string reason)
    {
        var own = gate == "health" ? SwarmFixture.CreateSituation() with { Health = 3 }
            : SwarmFixture.CreateSituation() with { InStartupQuiet = true };
        var step = GetStep(OneSlice(), own, 5_000);
        Assert.Equal(
            (ReplicationPlanAction.Wait, reason, TimingProfile.Drill.PlanMs), (step.Action, step.Reason, step.DueInMs));
    }

    [Fact]
    public void Plan_CircuitBreakerOpen_RunsOnlyUrgentWork()
    {
        var own = SwarmFixture.CreateSituation() with { CircuitBreakerOpen = true };
        Assert.Equal(ReplicationPlanAction.Take, GetStepWhenDue(OneSlice(4), own).Action);
        Assert.Equal(ReplicationPlanAction.Take, GetStepWhenDue(OneSlice(4).Node(8).Holds(8, 0), own).Action);
        var step = GetStepWhenDue(OneSlice(4).Node(8).Holds(8, 0).Node(7).Holds(7, 0), own);
        Assert.Equal(
            (ReplicationPlanAction.Wait,
                "many nodes went offline together: only models close to being lost are copied"),
            (step.Action, step.Reason));
    }

    [Fact]
    public void Plan_CircuitBreakerCloses_RestartsTheConfirmation()
    {
        var planner = new ReplicationPlanner();
        var swarm = OneHolderMissing();
        GetStep(swarm, null, 0, planner);
        GetStep(swarm, SwarmFixture.CreateSituation() with { CircuitBreakerOpen = true }, 5_000, planner);
        Assert.Equal("waiting 1 s to confirm that a copy is needed", GetStep(swarm, null, 9_000, planner).Reason);
    }

    [Fact]
    public void Plan_Draining_StartsNoFetchAndCancelsRunningOnes()
    {
        var own = SwarmFixture.CreateSituation() with { Draining = true };
        Assert.Equal((ReplicationPlanAction.Blocked, "draining: not accepting new parts"),
            (GetStep(OneSlice(), own).Action, GetStep(OneSlice(), own).Reason));
        Assert.Equal(ReplicationPlanAction.Cancel,
            GetStep(OneSlice(), SwarmFixture.CreateSituation(fetching: SliceSet.All(1)) with { Draining = true })
                .Action);
    }

    [Fact]
    public void Plan_OwnerStoppedNewSlices_IsBlocked() =>
        Assert.Equal(
            "not accepting new parts, as set by this node's owner", GetStep(OneSlice().Node(1, closed: true)).Reason);

    [Fact]
    public void Plan_UrgentFirst_ThenFewestCopies()
    {
        var swarm = new SwarmFixture().WithCopies(6).With(SwarmFixture.Model(0, 4)).Node(1).Nodes(6, 9)
            .Holds(9, 0, 1, 2, 3).Holds(8, 0, 1, 3).Holds(7, 0, 3).Holds(6, 3);
        var steps = new ReplicationPlanner().Plan(swarm.SeenBy(1), SwarmFixture.CreateSituation(), SwarmFixture.Now)
            .Steps;
        Assert.Equal([2, 1, 0, 3], steps.Select(s => s.Slice));
        Assert.Equal(
            [RepairUrgency.LastCopy, RepairUrgency.FewCopies, RepairUrgency.BelowTarget, RepairUrgency.BelowTarget],
            steps.Select(s => s.Urgency));
    }

    [Fact]
    public void Plan_SpaceForOneSlice_FetchesOne()
    {
        var swarm = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 3)).Node(1).Node(9).Holds(9, 0, 1, 2)
            .Node(2, absentMs: 1); // It has space for the rest of the copy.
        var planner = new ReplicationPlanner();
        planner.Plan(swarm.SeenBy(1), SwarmFixture.CreateSituation(Slice + 1), SwarmFixture.Now);
        var steps = planner.Plan(swarm.SeenBy(1), SwarmFixture.CreateSituation(Slice + 1), SwarmFixture.Now.Plus(1_000))
            .Steps;
        Assert.Equal([ReplicationPlanAction.Take, ReplicationPlanAction.Blocked, ReplicationPlanAction.Blocked],
            steps.Select(s => s.Action));
    }

    [Fact]
    public void Plan_ScarceSpace_IsReservedForTheSliceWithFewerCopies()
    {
        // Looks for a case where others rank higher for the slice with one copy, and this node ranks first for the
        // slice with two.
        for (var pair = 0; pair < 60; pair++)
        {
            var (single, second) = (SwarmFixture.Model(2 * pair, 1), SwarmFixture.Model(2 * pair + 1, 1));
            var swarm = new SwarmFixture().WithCopies(3).With(single).With(second).Nodes(1, 2).Node(8).Node(9)
                .Holds(9, 0).Holding(9, [0], [], model: 1).Holding(8, [0], [], model: 1);
            var planner = new ReplicationPlanner();
            planner.Plan(swarm.SeenBy(1), SwarmFixture.CreateSituation(Slice), SwarmFixture.Now);
            var steps = planner.Plan(swarm.SeenBy(1), SwarmFixture.CreateSituation(Slice), SwarmFixture.Now.Plus(720))
                .Steps;
            Assert.True(steps[0].Model == single.ModelId, "the slice with one copy comes first");
            if (steps[0].Action == ReplicationPlanAction.Take) continue;
            Assert.DoesNotContain(steps, s => s.Action == ReplicationPlanAction.Take);
            if (steps[1].Reason == "free space is reserved for parts with fewer copies") return;
        }
        Assert.Fail("no arrangement had this node later for the first slice and first for the second");
    }

    [Fact]
    public void Plan_LargeSlices_AreClaimedByCount()
    {
        var swarm = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 6, 1L << 30)).Node(1).Node(9)
            .Holds(9, 0, 1, 2, 3, 4, 5);
        Assert.Equal(1, CountTaken(swarm, SwarmFixture.CreateSituation(freeBytes: 90L << 30)));
        Assert.Equal(2, CountTaken(swarm, SwarmFixture.CreateSituation(freeBytes: 150L << 30)));
        Assert.Equal(4, CountTaken(swarm, SwarmFixture.CreateSituation(freeBytes: 1L << 40)));
    }

    [Fact]
    public void Plan_SmallSlices_AreClaimedByBytes()
    {
        var holder = Enumerable.Range(0, 40).ToArray();
        var small = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 40)).Node(1).Node(9).Holds(9, holder);
        Assert.Equal(16, CountTaken(small, SwarmFixture.CreateSituation(freeBytes: 90L << 30)));
        Assert.Equal(4, CountTaken(small, SwarmFixture.CreateSituation(freeBytes: 90L << 30) with { ClaimLimit = 1 }));
        Assert.Equal(0, CountTaken(small, SwarmFixture.CreateSituation(freeBytes: 90L << 30) with { ClaimLimit = 0 }));
        Assert.Equal(14,
            CountTaken(small, SwarmFixture.CreateSituation(freeBytes: 90L << 30, fetching: SliceSet.Create([0, 1]))));
        var half = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 40, 256 << 20)).Node(1).Node(9)
            .Holds(9, holder);
        Assert.Equal(4, CountTaken(half, SwarmFixture.CreateSituation(freeBytes: 90L << 30)));
        Assert.Equal(
            16, CountTaken(half, SwarmFixture.CreateSituation(freeBytes: 1L << 40) with { CircuitBreakerOpen = true }));
        half = half.WithCopies(3).Node(8).Holds(8, holder);
        Assert.Equal(
            4, CountTaken(half, SwarmFixture.CreateSituation(freeBytes: 1L << 40) with { CircuitBreakerOpen = true }));
    }

    [Fact]
    public void Plan_SliceLargerThanTheBudget_IsClaimedAlone()
    {
        var swarm = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 3, 8L << 30)).Node(1).Node(9)
            .Holds(9, 0, 1, 2);
        Assert.Equal(1, CountTaken(swarm, SwarmFixture.CreateSituation(freeBytes: 90L << 30)));
    }

    private static int CountTaken(SwarmFixture swarm, LocalPlannerInput own)
    {
        var planner = new ReplicationPlanner();
        planner.Plan(swarm.SeenBy(1), own, SwarmFixture.Now);
        return planner.Plan(swarm.SeenBy(1), own, SwarmFixture.Now.Plus(60_000))
            .Steps.Count(s => s.Action == ReplicationPlanAction.Take);
    }

    [Fact]
    public void Plan_Fetching_Continues()
    {
        var swarm = OneSlice().Claims(1, 0, score: 5, progress: 30);
        var step = GetStep(swarm, SwarmFixture.CreateSituation(fetching: SliceSet.All(1)));
        Assert.Equal((ReplicationPlanAction.Fetch, "fetching, 30 % done", 5UL), (step.Action, step.Reason, step.Score));
    }

    [Theory]
    [InlineData(4, 30, ReplicationPlanAction.Cancel)]
    [InlineData(4, 89, ReplicationPlanAction.Cancel)]
    [InlineData(4, 90, ReplicationPlanAction.Fetch)]
    [InlineData(6, 30, ReplicationPlanAction.Fetch)]
    public void Plan_CompetingFetch_YieldsToTheBetterClaim(ulong otherScore, int progress, ReplicationPlanAction action)
    {
        var swarm = OneSlice().Node(2).Claims(1, 0, score: 5, progress: progress).Claims(2, 0, score: otherScore);
        Assert.Equal(action, GetStep(swarm, SwarmFixture.CreateSituation(fetching: SliceSet.All(1))).Action);
    }

    [Fact]
    public void Plan_CompetingFetchWhenBothAreNeeded_Continues()
    {
        var swarm = OneSlice(3).Node(2).Claims(1, 0, score: 5).Claims(2, 0, score: 4);
        Assert.Equal(ReplicationPlanAction.Fetch,
            GetStep(swarm, SwarmFixture.CreateSituation(fetching: SliceSet.All(1))).Action);
    }

    [Fact]
    public void Plan_BetterClaimIsStalled_Continues()
    {
        var swarm = OneSlice().Node(2).Claims(1, 0, score: 5).Claims(2, 0, score: 4, quietMs: 10_001);
        Assert.Equal(ReplicationPlanAction.Fetch,
            GetStep(swarm, SwarmFixture.CreateSituation(fetching: SliceSet.All(1))).Action);
    }

    [Fact]
    public void Plan_FetchNoLongerNeeded_Cancels()
    {
        var swarm = OneSlice().Node(2).Holds(2, 0).Claims(1, 0, score: 5, progress: 30);
        var step = GetStep(swarm, SwarmFixture.CreateSituation(fetching: SliceSet.All(1)));
        Assert.Equal(
            (ReplicationPlanAction.Cancel, "no longer needed: there are enough copies"), (step.Action, step.Reason));
        var quiet = SwarmFixture.CreateSituation(fetching: SliceSet.All(1)) with { InStartupQuiet = true };
        Assert.Equal(ReplicationPlanAction.Fetch, GetStep(swarm, quiet).Action);
    }

    [Fact]
    public void Plan_BetterClaimInTheSameDomain_Cancels()
    {
        var swarm = OneSlice(5, FailureDomainRule.Subnet).Node(1, site: "attic").Node(2, site: "attic")
            .Claims(1, 0, score: 5).Claims(2, 0, score: 4);
        var step = GetStep(swarm, SwarmFixture.CreateSituation(fetching: SliceSet.All(1)));
        Assert.Equal(
            (ReplicationPlanAction.Cancel, "another node is making a copy in the same site attic"),
            (step.Action, step.Reason));
        var worse = OneSlice(5, FailureDomainRule.Subnet).Node(1, site: "attic").Node(2, site: "attic")
            .Claims(1, 0, score: 5).Claims(2, 0, score: 6);
        Assert.Equal(ReplicationPlanAction.Fetch,
            GetStep(worse, SwarmFixture.CreateSituation(fetching: SliceSet.All(1))).Action);
    }

    [Fact]
    public void Plan_FetchingAWithdrawnModel_Cancels()
    {
        var swarm = new SwarmFixture().WithCopies(2).Node(1);
        var step = GetStep(swarm, SwarmFixture.CreateSituation(fetching: SliceSet.All(1)));
        Assert.Equal((ReplicationPlanAction.Cancel, "no longer in the catalogue"), (step.Action, step.Reason));
        var quiet = SwarmFixture.CreateSituation(fetching: SliceSet.All(1)) with { InStartupQuiet = true };
        Assert.Empty(new ReplicationPlanner().Plan(swarm.SeenBy(1), quiet, SwarmFixture.Now).Steps);
    }

    [Fact]
    public void Plan_OwnClaimFromBeforeARestart_DoesNotBlockTheFetch() =>
        Assert.Equal(ReplicationPlanAction.Take, GetStepWhenDue(OneSlice().Claims(1, 0)).Action);

    [Fact]
    public void Plan_NodeWithoutARecordYet_StillPlans()
    {
        var swarm = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, 1)).Node(9).Holds(9, 0);
        Assert.Equal(ReplicationPlanAction.Take, GetStepWhenDue(swarm).Action);
    }

    [Fact]
    public void Plan_SameInput_IsTheSamePlan()
    {
        var swarm = new SwarmFixture().WithCopies(5).With(SwarmFixture.Model(0, 30)).Nodes(1, 40)
            .Holds(9, [.. Enumerable.Range(0, 30)]);
        var first = new ReplicationPlanner().Plan(swarm.SeenBy(1), SwarmFixture.CreateSituation(), SwarmFixture.Now);
        var second = new ReplicationPlanner().Plan(swarm.SeenBy(1), SwarmFixture.CreateSituation(), SwarmFixture.Now);
        Assert.Equal(first.Steps.AsEnumerable(), second.Steps);
    }
}
