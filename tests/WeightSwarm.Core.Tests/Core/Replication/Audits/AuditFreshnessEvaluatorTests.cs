using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Planning;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Replication.Audits;

public sealed class AuditFreshnessEvaluatorTests
{
    private const int Slices = 40;

    private static readonly TimingProfile _timings = TimingProfile.Drill;
    private static readonly CatalogueEntry _model = SwarmFixture.Model(0, Slices);

    private readonly AuditTracker _tracker = new();

    private static ReplicaKey Copy(int holder, int slice) => new(SwarmFixture.Id(holder), _model.ModelId, slice);

    private static int[] All => [.. Enumerable.Range(0, Slices)];

    private void RecordOutcome(ReplicaKey copy, StorageChallengeOutcome outcome, long agoMs = 0) =>
        _tracker.RecordOutcome(
            copy, outcome, 1, new AuditVerdictContext(SwarmFixture.Now.UnixMs - agoMs, true, 0, false), _timings);

    private void Pass(ReplicaKey copy, long agoMs) => RecordOutcome(copy, StorageChallengeOutcome.Proven, agoMs);

    private Record CreateReport(long agoMs = 0) => RecordEnvelopeCodec.Write(
        new SimKey(7, 9), TestRecords.Network, RecordKind.AuditReport, [],
        AuditReportCodec.Write(_tracker.Copies, SwarmFixture.Now.UnixMs - agoMs, _timings), 1,
        SwarmFixture.Now.UnixMs - agoMs, 20_000);

    /// <summary>Node 1's view of twelve nodes. Nodes 1 and 2 hold every slice.</summary>
    private static SwarmView TwelveNodeView() =>
        new SwarmFixture().WithCopies(3).Nodes(1, 12).With(_model).Holds(1, All).Holds(2, All).SeenBy(1);

    /// <summary>Returns the auditors assigned to a copy in the epochs that a fresh pass can come from.</summary>
    private static ImmutableArray<NodeId> GetRecentAuditors(SwarmView view, ReplicaKey copy)
    {
        var schedule = new AuditSchedule(view, SwarmFixture.Now);
        var epoch = AuditSchedule.GetEpoch(copy, SwarmFixture.Now.UnixMs, _timings);
        return [.. Enumerable.Range(0, 4).SelectMany(b => schedule.GetAuditors(copy, epoch - b)).Distinct()];
    }

    /// <summary>Returns the evidence for a copy, and asserts that only Own and Audited count as verified.</summary>
    private ReplicaAuditStatus GetEvidence(SwarmView view, ReplicaKey copy) =>
        GetEvidence(new AuditFreshnessEvaluator(view, _tracker.Get, _ => null, SwarmFixture.Now), copy);

    private static ReplicaAuditStatus GetEvidence(AuditFreshnessEvaluator freshness, ReplicaKey copy)
    {
        var evidence = freshness.GetAuditStatus(copy);
        Assert.Equal(evidence is ReplicaAuditStatus.Own or ReplicaAuditStatus.Audited, freshness.IsVerified(copy));
        return evidence;
    }

    [Fact]
    public void AuditStatus_FromReports_CountsOnlyAssignedAuditors()
    {
        var (view, copy) = (TwelveNodeView(), Copy(2, 0));
        Pass(copy, 0);
        var report = CreateReport();
        var drawn = GetRecentAuditors(view, copy);
        Assert.InRange(drawn.Length, 3, 11);
        foreach (var node in view.Nodes.Keys)
        {
            var fresh = new AuditFreshnessEvaluator(
                view, new AuditTracker().Get, id => id == node ? report : null, SwarmFixture.Now);
            Assert.Equal(
                drawn.Contains(node) ? ReplicaAuditStatus.Audited : ReplicaAuditStatus.None,
                fresh.GetAuditStatus(copy));
            Assert.Equal(drawn.Contains(node), fresh.IsVerified(copy));
        }
    }

    [Fact]
    public void AuditStatus_FromTheLastWindowOfARound_LastsTwoPeriods()
    {
        var (view, period) = (TwelveNodeView(), _timings.AuditMs);
        var passedMs = AuditTimeWindows.GetRoundStartMs(SwarmFixture.Id(2), SwarmFixture.Now.UnixMs, _timings)
            - period / 3;
        var agoMs = SwarmFixture.Now.UnixMs - passedMs;
        foreach (var slice in All) Pass(Copy(2, slice), agoMs);
        // The report rounds the time of the pass down by an eighth of a period.
        var (report, later) = (CreateReport(agoMs), SwarmFixture.Now.Plus(period * 15 / 8 - agoMs - 1));
        var schedule = new AuditSchedule(view, SwarmFixture.Now);
        foreach (var copy in All.Select(slice => Copy(2, slice)))
        {
            var auditor = schedule.GetAuditors(copy, RoutineAuditPlanner.GetEpoch(copy, passedMs, _timings))[2];
            var freshness = new AuditFreshnessEvaluator(
                view, new AuditTracker().Get, id => id == auditor ? report : null, later);
            Assert.Equal(ReplicaAuditStatus.Audited, freshness.GetAuditStatus(copy));
        }
    }

    [Theory]
    [InlineData(AuditReportCodec.MaxPasses - 1, true)]
    [InlineData(AuditReportCodec.MaxPasses, false)]
    public void UnreportedReplica_IsOverdue_UnlessAReportIsAtItsSizeLimit(int passes, bool isOverdue)
    {
        for (var holder = 0; holder < passes; holder++) Pass(Copy(100 + holder, 0), 0);
        var report = CreateReport();
        var freshness = new AuditFreshnessEvaluator(TwelveNodeView(), _tracker.Get, _ => report, SwarmFixture.Now);
        Assert.Equal(isOverdue, freshness.IsOverdue(Copy(2, 0)));
    }

    [Fact]
    public void AuditStatus_FromOldReport_IsStale()
    {
        var (view, copy) = (TwelveNodeView(), Copy(2, 0));
        Pass(copy, 2 * _timings.AuditMs);
        var report = CreateReport(agoMs: 2 * _timings.AuditMs);
        var freshness = new AuditFreshnessEvaluator(view, new AuditTracker().Get, _ => report, SwarmFixture.Now);
        Assert.Equal(ReplicaAuditStatus.Stale, GetEvidence(freshness, copy));
        Assert.Equal(ReplicaAuditStatus.None, GetEvidence(freshness, Copy(2, 1)));
    }

    [Fact]
    public void AuditStatus_FromOwnAudits_LastsTwoPeriods()
    {
        var view = TwelveNodeView();
        Pass(Copy(2, 0), 2 * _timings.AuditMs - 1);
        Pass(Copy(2, 1), 2 * _timings.AuditMs);
        Assert.Equal(ReplicaAuditStatus.Audited, GetEvidence(view, Copy(2, 0)));
        Assert.Equal(ReplicaAuditStatus.Stale, GetEvidence(view, Copy(2, 1)));
        Assert.Equal(ReplicaAuditStatus.None, GetEvidence(view, Copy(2, 2)));
    }

    [Fact]
    public void AuditStatus_AfterClockSetBack_IsStale()
    {
        Pass(Copy(2, 0), -_timings.ClockSkewMs);
        Pass(Copy(2, 1), -_timings.ClockSkewMs - 1);
        Assert.Equal(ReplicaAuditStatus.Audited, GetEvidence(TwelveNodeView(), Copy(2, 0)));
        Assert.Equal(ReplicaAuditStatus.Stale, GetEvidence(TwelveNodeView(), Copy(2, 1)));
    }

    [Theory]
    [InlineData(StorageChallengeOutcome.Offline)]
    [InlineData(StorageChallengeOutcome.Unknown)]
    [InlineData(StorageChallengeOutcome.NotHeld)]
    public void AuditStatus_AfterInconclusiveAudit_IsUnchanged(StorageChallengeOutcome outcome)
    {
        Pass(Copy(2, 0), 100);
        RecordOutcome(Copy(2, 0), outcome);
        RecordOutcome(Copy(2, 1), outcome);
        Assert.Equal(ReplicaAuditStatus.Audited, GetEvidence(TwelveNodeView(), Copy(2, 0)));
        Assert.Equal(ReplicaAuditStatus.None, GetEvidence(TwelveNodeView(), Copy(2, 1)));
    }

    [Fact]
    public void AuditStatus_AfterFailedAudit_StaysFailedUntilEnoughLeavesPass()
    {
        Pass(Copy(2, 0), 100);
        RecordOutcome(Copy(2, 0), StorageChallengeOutcome.Failed);
        Assert.Equal(ReplicaAuditStatus.Failed, GetEvidence(TwelveNodeView(), Copy(2, 0)));
        for (var leaf = 0; leaf < AuditTracker.ClearingLeaves; leaf++)
        {
            Assert.Equal(ReplicaAuditStatus.Failed, GetEvidence(TwelveNodeView(), Copy(2, 0)));
            Pass(Copy(2, 0), 0);
        }
        Assert.Equal(ReplicaAuditStatus.Audited, GetEvidence(TwelveNodeView(), Copy(2, 0)));
    }

    /// <summary>A lone node has verified its own copies by reading them.</summary>
    [Fact]
    public void AuditStatus_ForOwnCopies_IsOwnUnlessTheVolumeIsUnavailable()
    {
        var alone = new SwarmFixture().WithCopies(1).Nodes(1, 1).With(_model).Holds(1, All).SeenBy(1);
        Assert.Equal(ReplicaAuditStatus.Own, GetEvidence(alone, Copy(1, 7)));
        Assert.Equal(1, CountVerified(alone));
        var away = new SwarmFixture().WithCopies(1).Nodes(1, 1).With(_model).HoldsAway(1, 1_000, All).SeenBy(1);
        Assert.Equal(ReplicaAuditStatus.Away, GetEvidence(away, Copy(1, 7)));
        Assert.Equal(0, CountVerified(away));
    }

    /// <summary>
    /// The holder's subnet peer cannot audit it. A node in another domain can audit for its own view, even on
    /// probation.
    /// </summary>
    [Fact]
    public void AuditStatus_WithoutEligibleAuditor_IsNoAuditor()
    {
        var swarm = new SwarmFixture().WithCopies(2, FailureDomainRule.Subnet).Node(1, subnet: "198.51.100.0/24")
            .With(_model);
        swarm.Node(2, subnet: "198.51.100.0/24").Holds(1, All).Holds(2, All).OnProbation(3, subnet: "203.0.113.0/24");
        Assert.Equal(ReplicaAuditStatus.NoAuditor, GetEvidence(swarm.SeenBy(1), Copy(2, 0)));
        Assert.Equal(ReplicaAuditStatus.None, GetEvidence(swarm.SeenBy(3), Copy(2, 0)));
    }

    [Fact]
    public void CountMinVerified_UsesTheWorstSlice()
    {
        var view = TwelveNodeView();
        for (var slice = 0; slice < Slices; slice++) Pass(Copy(2, slice), 0);
        Assert.Equal(2, CountVerified(view));
        // A failed audit excludes the other node's copy of that slice, regardless of any passes.
        Assert.Equal(1, CountVerified(view with { FailedAudits = view.FailedAudits.Add(Copy(2, 5), 1) }));
        _tracker.Forget(Copy(2, 39));
        Assert.Equal(1, CountVerified(view));
        Pass(Copy(2, 39), 2 * _timings.AuditMs);
        Assert.Equal(1, CountVerified(view));
    }

    /// <summary>Two copies at one site can be lost together, so only one counts as verified.</summary>
    [Fact]
    public void CountMinVerified_CopiesInOneFailureDomain_CountOnce()
    {
        var view = new SwarmFixture().WithCopies(3, FailureDomainRule.Subnet).With(_model)
            .Nodes(1, 1).Node(2, site: "attic").Node(3, site: "attic").Holds(2, All).Holds(3, All).SeenBy(1);
        for (var slice = 0; slice < Slices; slice++)
        {
            Pass(Copy(2, slice), 0);
            Pass(Copy(3, slice), 0);
        }
        Assert.Equal(1, CountVerified(view));
    }

    [Fact]
    public void CountMinVerified_ModelWithoutSlices_IsZero() =>
        Assert.Equal(0, CountVerified(new SwarmFixture().With(SwarmFixture.Model(0, slices: 0)).Node(1).SeenBy(1)));

    private int CountVerified(SwarmView view) =>
        new AuditFreshnessEvaluator(view, _tracker.Get, _ => null, SwarmFixture.Now)
            .CountMinVerified(view.Find(_model.ModelId)!);
}
