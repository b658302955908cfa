using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Audits;

/// <summary>One test for each rule that determines an audit verdict.</summary>
public sealed class AuditTrackerTests
{
    private const long Start = 1_800_000_000_000;
    private static readonly Timings _timings = Timings.Real;
    private static readonly CopyKey _copy = new(SwarmFixture.Id(2), SwarmFixture.Model(0, 4).ModelId, 1);

    private readonly AuditTracker _book = new();

    private static AuditContext At(long ms, bool claimed = true, long started = 5, bool storm = false) =>
        new(Start + ms, claimed, started, storm);

    private AuditVerdict Enter(ChallengeOutcome outcome, AuditContext moment, int leaves = 1) =>
        _book.RecordOutcome(_copy, outcome, leaves, moment, _timings, "leaf 3 is another");

    [Fact]
    public void Enter_OneWrongAnswer_TakesTheCreditAtOnce()
    {
        Enter(ChallengeOutcome.Proven, At(0));
        Assert.True(_book.Get(_copy).HasCredit);
        Assert.Equal(AuditVerdict.Failed, Enter(ChallengeOutcome.Failed, At(1_000)));
        Assert.False(_book.Get(_copy).HasCredit);
        Assert.Equal(Start + 1_000, _book.Failed[_copy]);
        Assert.Equal("leaf 3 is another", _book.Get(_copy).Fault);
    }

    [Theory]
    [InlineData(ChallengeOutcome.Offline)]
    [InlineData(ChallengeOutcome.Unknown)]
    public void Enter_ManyAnswersThatAreNone_TakeNoCredit(ChallengeOutcome outcome)
    {
        for (var day = 0; day < 100; day++)
            Assert.Equal(AuditVerdict.Inconclusive, Enter(outcome, At(day * _timings.AuditMs)));
        Assert.Empty(_book.Failed);
        var audits = _book.Get(_copy);
        Assert.Equal(outcome == ChallengeOutcome.Offline ? (100, 0) : (0, 100), (audits.Offline, audits.Unknown));
        Assert.Equal((0L, 0, 0), (audits.PassedMs, audits.Passes, audits.Fails));
    }

    [Fact]
    public void Enter_WhileTheStormBreakerIsOpen_TakesNoCredit()
    {
        Assert.Equal(AuditVerdict.Inconclusive, Enter(ChallengeOutcome.Failed, At(0, storm: true)));
        Enter(ChallengeOutcome.NotHeld, At(1, storm: true));
        Enter(ChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs + 2, storm: true));
        Assert.Empty(_book.Failed);
        Assert.Equal(0, _book.Get(_copy).DeniedMs);
    }

    [Fact]
    public void Enter_StormBreakerOpens_GivesNoCreditBack()
    {
        Enter(ChallengeOutcome.Failed, At(0));
        Enter(ChallengeOutcome.Offline, At(1, storm: true));
        Assert.False(_book.Get(_copy).HasCredit);
    }

    [Fact]
    public void Enter_DeniedTwiceWhileClaimed_Fails()
    {
        Assert.Equal(AuditVerdict.Denied, Enter(ChallengeOutcome.NotHeld, At(0)));
        Assert.True(_book.Get(_copy).HasCredit);
        Assert.Equal(AuditVerdict.Denied, Enter(ChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs - 1)));
        Assert.True(_book.Get(_copy).HasCredit);
        Assert.Equal(AuditVerdict.Failed, Enter(ChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs)));
        Assert.False(_book.Get(_copy).HasCredit);
    }

    [Fact]
    public void Enter_DeniedAndTakenBack_TakesNoCredit()
    {
        Enter(ChallengeOutcome.NotHeld, At(0));
        Assert.Equal(
            AuditVerdict.Inconclusive, Enter(ChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs, claimed: false)));
        Assert.True(_book.Get(_copy).HasCredit);
        // If the holder advertises the copy again, the next denial counts as the first.
        Assert.Equal(AuditVerdict.Denied, Enter(ChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs + 1)));
    }

    [Fact]
    public void Enter_DeniedAroundARestart_BeginsAgain()
    {
        Enter(ChallengeOutcome.NotHeld, At(0, started: 5));
        Assert.Equal(AuditVerdict.Denied, Enter(ChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs, started: 6)));
        Assert.True(_book.Get(_copy).HasCredit);
    }

    [Fact]
    public void Enter_ProvenBetweenTwoDenials_BeginsAgain()
    {
        Enter(ChallengeOutcome.NotHeld, At(0));
        Enter(ChallengeOutcome.Proven, At(1));
        Assert.Equal(AuditVerdict.Denied, Enter(ChallengeOutcome.NotHeld, At(_timings.AuditConfirmMs)));
    }

    [Fact]
    public void Enter_SixteenLeavesInARow_GiveTheCreditBack()
    {
        Enter(ChallengeOutcome.Failed, At(0));
        Assert.Equal(AuditVerdict.Passed, Enter(ChallengeOutcome.Proven, At(1), leaves: 8));
        Assert.False(_book.Get(_copy).HasCredit);
        Enter(ChallengeOutcome.Failed, At(2));
        Assert.Equal(AuditVerdict.Passed, Enter(ChallengeOutcome.Proven, At(3), leaves: 8));
        Assert.Equal(AuditVerdict.Cleared, Enter(ChallengeOutcome.Proven, At(4), leaves: 8));
        Assert.True(_book.Get(_copy).HasCredit);
        Assert.Empty(_book.Failed);
    }

    [Fact]
    public void Restore_OfAFailedCopy_KeepsItFailed()
    {
        Enter(ChallengeOutcome.Failed, At(7));
        var later = new AuditTracker();
        later.Restore(_copy, _book.Get(_copy));
        Assert.Equal(_book.Failed, later.Failed);
        later.Forget(_copy);
        Assert.Empty(later.Failed);
    }
}
