using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Audits;

/// <summary>One test for each rule that determines an audit verdict.</summary>
public sealed class AuditTrackerTests
{
    private const long Start = 1_800_000_000_000;
    private static readonly TimingProfile _timings = TimingProfile.Real;
    private static readonly ReplicaKey _copy = new(SwarmFixture.Id(2), SwarmFixture.Model(0, 4).ModelId, 1);

    private readonly AuditTracker _tracker = new();

    private static AuditVerdictContext At(long ms, bool claimed = true, long started = 5, bool breakerOpen = false) =>
        new(Start + ms, claimed, started, breakerOpen);

    private AuditVerdict RecordOutcome(StorageChallengeOutcome outcome, AuditVerdictContext context, int leaves = 1) =>
        _tracker.RecordOutcome(_copy, outcome, leaves, context, _timings, "leaf 3 is another");

    [Fact]
    public void WrongAnswer_RemovesCreditImmediately()
    {
        RecordOutcome(StorageChallengeOutcome.Proven, At(0));
        Assert.True(_tracker.Get(_copy).HasCredit);
        Assert.Equal(AuditVerdict.Failed, RecordOutcome(StorageChallengeOutcome.Failed, At(1_000)));
        Assert.False(_tracker.Get(_copy).HasCredit);
        Assert.Equal(Start + 1_000, _tracker.Failed[_copy]);
        Assert.Equal("leaf 3 is another", _tracker.Get(_copy).Fault);
    }

    [Theory]
    [InlineData(StorageChallengeOutcome.Offline)]
    [InlineData(StorageChallengeOutcome.Unknown)]
    public void InconclusiveAudits_NeverRemoveCredit(StorageChallengeOutcome outcome)
    {
        for (var day = 0; day < 100; day++)
            Assert.Equal(AuditVerdict.Inconclusive, RecordOutcome(outcome, At(day * _timings.AuditMs)));
        Assert.Empty(_tracker.Failed);
        var audits = _tracker.Get(_copy);
        Assert.Equal(
            outcome == StorageChallengeOutcome.Offline ? (100, 0) : (0, 100), (audits.Offline, audits.Unknown));
        Assert.Equal((0L, 0, 0), (audits.PassedMs, audits.Passes, audits.Fails));
    }

    [Fact]
    public void Failure_WhileTheBreakerIsOpen_KeepsCredit()
    {
        Assert.Equal(
            AuditVerdict.Inconclusive, RecordOutcome(StorageChallengeOutcome.Failed, At(0, breakerOpen: true)));
        RecordOutcome(StorageChallengeOutcome.NotHeld, At(1, breakerOpen: true));
        RecordOutcome(StorageChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs + 2, breakerOpen: true));
        Assert.Empty(_tracker.Failed);
        Assert.Equal(0, _tracker.Get(_copy).DeniedMs);
    }

    [Fact]
    public void BreakerOpening_DoesNotRestoreCredit()
    {
        RecordOutcome(StorageChallengeOutcome.Failed, At(0));
        RecordOutcome(StorageChallengeOutcome.Offline, At(1, breakerOpen: true));
        Assert.False(_tracker.Get(_copy).HasCredit);
    }

    [Fact]
    public void TwoDenials_WhileAdvertised_Fail()
    {
        Assert.Equal(AuditVerdict.Denied, RecordOutcome(StorageChallengeOutcome.NotHeld, At(0)));
        Assert.True(_tracker.Get(_copy).HasCredit);
        Assert.Equal(
            AuditVerdict.Denied, RecordOutcome(StorageChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs - 1)));
        Assert.True(_tracker.Get(_copy).HasCredit);
        Assert.Equal(AuditVerdict.Failed, RecordOutcome(StorageChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs)));
        Assert.False(_tracker.Get(_copy).HasCredit);
    }

    [Fact]
    public void Denial_ThenWithdrawal_KeepsCredit()
    {
        RecordOutcome(StorageChallengeOutcome.NotHeld, At(0));
        Assert.Equal(
            AuditVerdict.Inconclusive,
            RecordOutcome(StorageChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs, claimed: false)));
        Assert.True(_tracker.Get(_copy).HasCredit);
        // If the holder advertises the copy again, the next denial counts as the first.
        Assert.Equal(
            AuditVerdict.Denied, RecordOutcome(StorageChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs + 1)));
    }

    [Fact]
    public void Restart_BetweenTwoDenials_ResetsTheCount()
    {
        RecordOutcome(StorageChallengeOutcome.NotHeld, At(0, started: 5));
        Assert.Equal(
            AuditVerdict.Denied,
            RecordOutcome(StorageChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs, started: 6)));
        Assert.True(_tracker.Get(_copy).HasCredit);
    }

    [Fact]
    public void Proof_BetweenTwoDenials_ResetsTheCount()
    {
        RecordOutcome(StorageChallengeOutcome.NotHeld, At(0));
        RecordOutcome(StorageChallengeOutcome.Proven, At(1));
        Assert.Equal(AuditVerdict.Denied, RecordOutcome(StorageChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs)));
    }

    [Fact]
    public void SixteenLeavesInARow_RestoreCredit()
    {
        RecordOutcome(StorageChallengeOutcome.Failed, At(0));
        Assert.Equal(AuditVerdict.Passed, RecordOutcome(StorageChallengeOutcome.Proven, At(1), leaves: 8));
        Assert.False(_tracker.Get(_copy).HasCredit);
        RecordOutcome(StorageChallengeOutcome.Failed, At(2));
        Assert.Equal(AuditVerdict.Passed, RecordOutcome(StorageChallengeOutcome.Proven, At(3), leaves: 8));
        Assert.Equal(AuditVerdict.Cleared, RecordOutcome(StorageChallengeOutcome.Proven, At(4), leaves: 8));
        Assert.True(_tracker.Get(_copy).HasCredit);
        Assert.Empty(_tracker.Failed);
    }

    [Fact]
    public void Restore_FailedCopy_StaysFailed()
    {
        RecordOutcome(StorageChallengeOutcome.Failed, At(7));
        var later = new AuditTracker();
        later.Put(_copy, _tracker.Get(_copy));
        Assert.Equal(_tracker.Failed, later.Failed);
        later.Forget(_copy);
        Assert.Empty(later.Failed);
    }
}
