using System.Collections.Immutable;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning.Selection;

/// <summary>Limits on concurrent claims. A claim for a last copy never waits for less urgent claims.</summary>
public sealed class ConcurrentFetchLimiterTests
{
    private const long GiB = 1L << 30;

    private static readonly ReplicationPolicy _policy = new(5, TimingProfile.Real, FailureDomainRule.Node, GiB);

    [Fact]
    public void TryOpen_FirstClaim_IsAllowedHoweverLarge()
    {
        var budget = CreateBudget(freeGiB: 10);

        Assert.True(budget.TryOpen(50 * GiB, RepairUrgency.BelowTarget));
        Assert.False(budget.TryOpen(1, RepairUrgency.BelowTarget));
    }

    [Theory]
    [InlineData(10, false, 1)]
    [InlineData(250, false, 3)]
    [InlineData(2_000, false, 4)]
    [InlineData(2_000, true, 1)]
    public void TryOpen_LargeSlices_AreLimitedByFreeSpaceAndTheBreaker(int freeGiB, bool breakerOpen, int expected) =>
        Assert.Equal(expected, CountOpened(CreateBudget(freeGiB, breakerOpen), RepairUrgency.FewCopies, GiB));

    [Fact]
    public void TryOpen_SmallSlices_AllowsFourTimesAsMany() =>
        Assert.Equal(16, CountOpened(CreateBudget(2_000), RepairUrgency.BelowTarget, GiB / 100));

    [Theory]
    [InlineData(10, false, 1)]
    [InlineData(2_000, false, 4)]
    [InlineData(2_000, true, 4)]
    public void TryOpen_LastCopies_AreLimitedOnlyByEachOther(int freeGiB, bool breakerOpen, int expected)
    {
        var budget = CreateBudget(freeGiB, breakerOpen);
        CountOpened(budget, RepairUrgency.FewCopies, GiB);

        Assert.Equal(expected, CountOpened(budget, RepairUrgency.LastCopy, GiB));
        Assert.False(budget.TryOpen(GiB, RepairUrgency.FewCopies));
    }

    [Fact]
    public void TryOpen_AfterLastCopies_OthersWaitForThem()
    {
        var budget = CreateBudget(freeGiB: 10);
        budget.Add(GiB, RepairUrgency.LastCopy);

        Assert.False(budget.TryOpen(GiB, RepairUrgency.FewCopies));
    }

    [Theory]
    [InlineData(7, 7, false, GiB, 7)]
    [InlineData(7, 7, true, GiB, 1)]
    [InlineData(0, 0, false, GiB, 1)]
    [InlineData(1, 24, false, GiB / 1000, 24)]
    [InlineData(1, 900, false, GiB / 1000, 32)]
    public void TryOpen_MeasuredThroughput_RaisesTheLimit(
        int gibPerMinute, int slicesPerMinute, bool breakerOpen, long sliceBytes, int expected)
    {
        var throughput = new FetchThroughput(gibPerMinute * GiB, slicesPerMinute);
        var own = CreateSituation(10, breakerOpen) with { Throughput = throughput };

        Assert.Equal(
            expected, CountOpened(new ConcurrentFetchLimiter(_policy, own), RepairUrgency.FewCopies, sliceBytes));
    }

    [Fact]
    public void TryOpen_ZeroClaimLimit_OpensNothing()
    {
        var budget = new ConcurrentFetchLimiter(
            _policy, CreateSituation(100, breakerOpen: true) with { ClaimLimit = 0 });

        Assert.False(budget.TryOpen(1, RepairUrgency.LastCopy));
        Assert.False(budget.TryOpen(1, RepairUrgency.FewCopies));
    }

    /// <summary>Work is counted as allocated bytes.</summary>
    [Fact]
    public void Plan_WithTenThousandQueuedModels_GrowsLinearly()
    {
        Assert.InRange(Measure(10_000), 1, 12 * Measure(1_000));

        static long Measure(int models)
        {
            var swarm = new SwarmFixture().Node(0).Nodes(1, 8, free: 0);
            for (var model = 0; model < models; model++)
                swarm.With(SwarmFixture.Model(model, slices: 2)).Holding(1 + model % 8, [0, 1], [], model);
            var (view, own, planner) = (swarm.SeenBy(0), CreateSituation(20_000, false), new ReplicationPlanner());
            planner.Plan(view, own, SwarmFixture.Now);
            var before = GC.GetAllocatedBytesForCurrentThread();
            var plan = planner.Plan(view, own, SwarmFixture.Now.Plus(60_000));
            Assert.InRange(plan.Steps.Count(step => step.Action == ReplicationPlanAction.Take), 8, 64);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static int CountOpened(ConcurrentFetchLimiter budget, RepairUrgency urgency, long bytes)
    {
        var opened = 0;
        while (budget.TryOpen(bytes, urgency)) opened++;
        return opened;
    }

    private static ConcurrentFetchLimiter CreateBudget(int freeGiB, bool breakerOpen = false) =>
        new(_policy, CreateSituation(freeGiB, breakerOpen));

    private static LocalPlannerInput CreateSituation(int freeGiB, bool breakerOpen) => new()
    {
        FreeBytes = freeGiB * GiB,
        Fetching = ImmutableSortedDictionary<Hash256, SliceSet>.Empty,
        Held = ImmutableSortedDictionary<Hash256, SliceSet>.Empty,
        CircuitBreakerOpen = breakerOpen,
    };
}
