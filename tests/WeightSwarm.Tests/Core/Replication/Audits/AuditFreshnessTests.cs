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

public sealed class AuditFreshnessTests
{
    private const int Slices = 40;

    private static readonly Timings _timings = Timings.Drill;
    private static readonly Entry _model = SwarmFixture.Model(0, Slices);

    private readonly AuditTracker _book = new();

    private static CopyKey Copy(int holder, int slice) => new(SwarmFixture.Id(holder), _model.ModelId, slice);

    private static int[] All => [.. Enumerable.Range(0, Slices)];

    private void Enter(CopyKey copy, ChallengeOutcome outcome, long agoMs = 0) =>
        _book.RecordOutcome(
            copy, outcome, 1, new AuditContext(SwarmFixture.Now.UnixMs - agoMs, true, 0, false), _timings);

    private void Pass(CopyKey copy, long agoMs) => Enter(copy, ChallengeOutcome.Proven, agoMs);

    private Record Report(long agoMs = 0) => EnvelopeCodec.Write(
        new SimKey(7, 9), TestRecords.Network, RecordKind.AuditReport, [],
        AuditReports.Write(_book.Copies, SwarmFixture.Now.UnixMs - agoMs, _timings), 1, SwarmFixture.Now.UnixMs - agoMs,
        20_000);

    /// <summary>Node 1's view of twelve nodes. Nodes 1 and 2 hold every slice.</summary>
    private static SwarmView Twelve() =>
        new SwarmFixture().Wanting(3).Nodes(1, 12).With(_model).Holds(1, All).Holds(2, All).SeenBy(1);

    /// <summary>Returns the auditors assigned to a copy in the epochs that a fresh pass can come from.</summary>
    private static ImmutableArray<NodeId> Drawn(SwarmView view, CopyKey copy)
    {
        var schedule = new AuditSchedule(view, SwarmFixture.Now);
        var epoch = AuditSchedule.GetEpoch(copy, SwarmFixture.Now.UnixMs, _timings);
        return [.. Enumerable.Range(0, 3).SelectMany(b => schedule.GetAuditors(copy, epoch - b)).Distinct()];
    }

    /// <summary>Returns the evidence for a copy, and asserts that only Own and Audited count as verified.</summary>
    private CopyEvidence Of(SwarmView view, CopyKey copy) =>
        Of(new AuditFreshness(view, _book, _ => null, SwarmFixture.Now), copy);

    private static CopyEvidence Of(AuditFreshness seen, CopyKey copy)
    {
        var evidence = seen.GetEvidence(copy);
        Assert.Equal(evidence is CopyEvidence.Own or CopyEvidence.Audited, seen.IsVerified(copy));
        return evidence;
    }

    [Fact]
    public void EvidenceOf_OfTheWordOfANode_TakesThatOfThoseWhoWereDrawn()
    {
        var (view, copy) = (Twelve(), Copy(2, 0));
        Pass(copy, 0);
        var report = Report();
        var drawn = Drawn(view, copy);
        Assert.InRange(drawn.Length, 3, 9);
        foreach (var node in view.Nodes.Keys)
        {
            var fresh = new AuditFreshness(
                view, new AuditTracker(), id => id == node ? report : null, SwarmFixture.Now);
            Assert.Equal(drawn.Contains(node) ? CopyEvidence.Audited : CopyEvidence.None, fresh.GetEvidence(copy));
            Assert.Equal(drawn.Contains(node), fresh.IsVerified(copy));
        }
    }

    [Fact]
    public void EvidenceOf_OfAnOldReport_IsStale()
    {
        var (view, copy) = (Twelve(), Copy(2, 0));
        Pass(copy, 2 * _timings.AuditMs);
        var report = Report(agoMs: 2 * _timings.AuditMs);
        var seen = new AuditFreshness(view, new AuditTracker(), _ => report, SwarmFixture.Now);
        Assert.Equal(CopyEvidence.Stale, Of(seen, copy));
        Assert.Equal(CopyEvidence.None, Of(seen, Copy(2, 1)));
    }

    [Fact]
    public void EvidenceOf_OfOwnAudits_LastsTwoPeriods()
    {
        var view = Twelve();
        Pass(Copy(2, 0), 2 * _timings.AuditMs - 1);
        Pass(Copy(2, 1), 2 * _timings.AuditMs);
        Assert.Equal(CopyEvidence.Audited, Of(view, Copy(2, 0)));
        Assert.Equal(CopyEvidence.Stale, Of(view, Copy(2, 1)));
        Assert.Equal(CopyEvidence.None, Of(view, Copy(2, 2)));
    }

    [Fact]
    public void EvidenceOf_WithAWallClockThatWasSetBack_IsStale()
    {
        Pass(Copy(2, 0), -_timings.ClockSkewMs);
        Pass(Copy(2, 1), -_timings.ClockSkewMs - 1);
        Assert.Equal(CopyEvidence.Audited, Of(Twelve(), Copy(2, 0)));
        Assert.Equal(CopyEvidence.Stale, Of(Twelve(), Copy(2, 1)));
    }

    [Theory]
    [InlineData(ChallengeOutcome.Offline)]
    [InlineData(ChallengeOutcome.Unknown)]
    [InlineData(ChallengeOutcome.NotHeld)]
    public void EvidenceOf_AfterAnAuditThatShowedNothing_IsWhatItWas(ChallengeOutcome outcome)
    {
        Pass(Copy(2, 0), 100);
        Enter(Copy(2, 0), outcome);
        Enter(Copy(2, 1), outcome);
        Assert.Equal(CopyEvidence.Audited, Of(Twelve(), Copy(2, 0)));
        Assert.Equal(CopyEvidence.None, Of(Twelve(), Copy(2, 1)));
    }

    [Fact]
    public void EvidenceOf_ACopyThatFailed_IsFailedUntilItHasCreditAgain()
    {
        Pass(Copy(2, 0), 100);
        Enter(Copy(2, 0), ChallengeOutcome.Failed);
        Assert.Equal(CopyEvidence.Failed, Of(Twelve(), Copy(2, 0)));
        for (var leaf = 0; leaf < AuditTracker.ClearingLeaves; leaf++)
        {
            Assert.Equal(CopyEvidence.Failed, Of(Twelve(), Copy(2, 0)));
            Pass(Copy(2, 0), 0);
        }
        Assert.Equal(CopyEvidence.Audited, Of(Twelve(), Copy(2, 0)));
    }

    /// <summary>A lone node has verified its own copies by reading them.</summary>
    [Fact]
    public void EvidenceOf_OwnCopies_IsOwnUnlessTheirVolumeIsAway()
    {
        var alone = new SwarmFixture().Wanting(1).Nodes(1, 1).With(_model).Holds(1, All).SeenBy(1);
        Assert.Equal(CopyEvidence.Own, Of(alone, Copy(1, 7)));
        Assert.Equal(1, Verified(alone));
        var away = new SwarmFixture().Wanting(1).Nodes(1, 1).With(_model).HoldsAway(1, 1_000, All).SeenBy(1);
        Assert.Equal(CopyEvidence.Away, Of(away, Copy(1, 7)));
        Assert.Equal(0, Verified(away));
    }

    /// <summary>
    /// The holder's subnet peer cannot audit it. A node in another domain can audit for its own view, even on
    /// probation.
    /// </summary>
    [Fact]
    public void EvidenceOf_WithNobodyWhoMayAudit_SaysSo()
    {
        var swarm = new SwarmFixture().Wanting(2, DomainRule.Subnet).Node(1, subnet: "198.51.100.0/24").With(_model);
        swarm.Node(2, subnet: "198.51.100.0/24").Holds(1, All).Holds(2, All).Young(3, subnet: "203.0.113.0/24");
        Assert.Equal(CopyEvidence.NoAuditor, Of(swarm.SeenBy(1), Copy(2, 0)));
        Assert.Equal(CopyEvidence.None, Of(swarm.SeenBy(3), Copy(2, 0)));
    }

    [Fact]
    public void Fewest_OfAModel_IsThatOfItsWorstSlice()
    {
        var view = Twelve();
        for (var slice = 0; slice < Slices; slice++) Pass(Copy(2, slice), 0);
        Assert.Equal(2, Verified(view));
        // A failed audit excludes the other node's copy of that slice, regardless of any passes.
        Assert.Equal(1, Verified(view with { FailedAudits = view.FailedAudits.Add(Copy(2, 5), 1) }));
        _book.Forget(Copy(2, 39));
        Assert.Equal(1, Verified(view));
        Pass(Copy(2, 39), 2 * _timings.AuditMs);
        Assert.Equal(1, Verified(view));
    }

    /// <summary>Two copies at one site can be lost together, so only one counts as verified.</summary>
    [Fact]
    public void Fewest_OfCopiesInOneFailureDomain_CountsOne()
    {
        var view = new SwarmFixture().Wanting(3, DomainRule.Subnet).With(_model)
            .Nodes(1, 1).Node(2, site: "attic").Node(3, site: "attic").Holds(2, All).Holds(3, All).SeenBy(1);
        for (var slice = 0; slice < Slices; slice++)
        {
            Pass(Copy(2, slice), 0);
            Pass(Copy(3, slice), 0);
        }
        Assert.Equal(1, Verified(view));
    }

    private int Verified(SwarmView view) =>
        new AuditFreshness(view, _book, _ => null, SwarmFixture.Now).CountMinVerified(view.Models)[_model.ModelId];
}
