using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>
/// When a shortage needs no confirmation. With real timers, nodes 7 to 9 hold an old model, and node 1 has space.
/// </summary>
public sealed class CertainShortageTests
{
    private const long Slice = 64 << 20;
    private const string Confirming = "waiting 10 min to confirm that a copy is needed";

    private static readonly TimingProfile _timings = TimingProfile.Real;
    private static readonly Hash256 _model = SwarmFixture.Model(0, 1).ModelId;

    private readonly ReplicationPlanner _planner = new();

    private static SwarmFixture ThreeHolders(int copies) => new SwarmFixture().WithCopies(copies, timings: _timings)
        .With(SwarmFixture.Model(0, 1)).Node(1).Nodes(7, 9).Holds(7, 0).Holds(8, 0).Holds(9, 0);

    private static ReplicationPlanStep GetStep(ReplicationPlanner planner, SwarmView view, long afterMs = 0) =>
        Assert.Single(planner.Plan(view, SwarmFixture.CreateSituation(), SwarmFixture.Now.Plus(afterMs)).Steps);

    private static int CountStarting(SwarmFixture swarm, int volunteers) => Enumerable.Range(1, volunteers).Count(
        node => GetStep(new ReplicationPlanner(), swarm.SeenBy(node)).Action == ReplicationPlanAction.Take);

    [Fact]
    public void NoHolderAway_StartsInTheFirstPass() => Assert.Equal(1, CountStarting(ThreeHolders(5), 1));

    [Fact]
    public void SleepingHolderThatStillCounts_DelaysNothing() =>
        Assert.Equal(1, CountStarting(ThreeHolders(5).Node(6, absentMs: _timings.NightMs).Holds(6, 0), 1));

    [Fact]
    public void ManyVolunteers_OnlyAsManyStartAsCopiesAreMissing() =>
        Assert.Equal(2, CountStarting(ThreeHolders(5).Nodes(1, 5), 5));

    [Fact]
    public void AbsentHolder_KeepsItsPlaceWhileTheOtherCopyIsMade() => Assert.Equal(
        1, CountStarting(ThreeHolders(5).Nodes(1, 5).Node(6, absentMs: _timings.GraceMs + 1).Holds(6, 0), 5));

    [Theory]
    [InlineData("offline")]
    [InlineData("no record")]
    [InlineData("unplugged")]
    [InlineData("trash")]
    [InlineData("handover")]
    [InlineData("checking")]
    [InlineData("own disk")]
    public void CopyThatMayCountAgain_IsWaitedFor(string why)
    {
        var swarm = ThreeHolders(4).Node(6, free: 0);
        var view = why switch
        {
            "offline" => swarm.Node(6, absentMs: _timings.GraceMs + 1).Holds(6, 0).SeenBy(1),
            "no record" => swarm.Holds(5, 0).SeenBy(1),
            "unplugged" => swarm.HoldsAway(6, _timings.GraceMs + 1, 0).SeenBy(1),
            "trash" => swarm.Trashes(6, 0).SeenBy(1),
            "handover" => swarm.HandsOver(6, 0).SeenBy(1),
            "checking" => swarm.SeenBy(1) with
            {
                DiskChecks = [new DiskCheckPage(SwarmFixture.Id(6), [DiskCheckCodec.Shorten(_model)])],
            },
            _ => swarm.SeenBy(1) with
            {
                Unchecked = ImmutableSortedDictionary<Hash256, SliceSet?>.Empty.Add(_model, null),
            },
        };

        Assert.Equal(Confirming, GetStep(_planner, view).Reason);
    }

    [Fact]
    public void ReplicaThatHasJustVanished_IsWaitedForOnce()
    {
        _planner.Plan(ThreeHolders(4).Node(6).Holds(6, 0).SeenBy(1), SwarmFixture.CreateSituation(), SwarmFixture.Now);
        var after = ThreeHolders(4).SeenBy(1);

        Assert.Equal(Confirming, GetStep(_planner, after).Reason);
        Assert.Equal(Confirming, GetStep(_planner, after, _timings.BelowTarget.ConfirmMs - 1).Reason);
        Assert.Equal(ReplicationPlanAction.Take, GetStep(_planner, after, _timings.BelowTarget.ConfirmMs).Action);
    }

    [Fact]
    public void ShortageThatBecomesCertain_StartsTheTurnsThen()
    {
        var swarm = ThreeHolders(4).Nodes(1, 5).Node(6, free: 0);
        var checking = new DiskCheckPage(SwarmFixture.Id(6), [DiskCheckCodec.Shorten(_model)]);

        var starting = Enumerable.Range(1, 5).Count(node =>
        {
            var planner = new ReplicationPlanner();
            GetStep(planner, swarm.SeenBy(node) with { DiskChecks = [checking] });
            return GetStep(planner, swarm.SeenBy(node), _timings.BelowTarget.ConfirmMs - 1).Action
                == ReplicationPlanAction.Take;
        });

        Assert.Equal(1, starting);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(Slice + 1, false)]
    public void ScarceSpace_IsWaitedOnOnlyIfAnotherNodeCouldMakeTheCopy(long othersFreeBytes, bool starts)
    {
        var swarm = ThreeHolders(4).Node(1, free: Slice + 2).Node(2, free: othersFreeBytes)
            .With(SwarmFixture.Model(1, 1));
        foreach (var holder in Enumerable.Range(7, 3)) swarm.Holding(holder, [0], [], model: 1);

        var plan = _planner.Plan(swarm.SeenBy(1), SwarmFixture.CreateSituation(Slice + 2), SwarmFixture.Now);

        Assert.Equal(starts, plan.Steps.Any(step => step.Action == ReplicationPlanAction.Take));
    }
}
