using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Protocol.Proofs;

public sealed class TimedAuditAnswerCodecTests
{
    private static readonly Hash256 _hash = Hash256.Compute("spans"u8);

    private static TimedAuditChallenge Challenge(int nonce = 7, int slice = 1) =>
        new(new Nonce((UInt128)nonce), Hash256.Compute("model"u8), slice, 16);

    private static V1.Answer Answer(V1.AnswerState state = V1.AnswerState.Held, Hash256? hash = null) =>
        TimedAuditAnswerCodec.Create(TestRecords.Bob, TestRecords.Network, Challenge(), state, hash);

    private static TimedAuditOutcome Check(
        V1.Answer answer, bool isLate = false, TimedAuditChallenge? challenge = null) =>
        TimedAuditAnswerCodec.Check(
            answer, TestRecords.Bob.Id, TestRecords.Network, TestRecords.Bob, challenge ?? Challenge(),
            _hash, isLate);

    [Fact]
    public void Check_CorrectHash_IsInTimeOrSlow()
    {
        Assert.Equal(TimedAuditOutcome.InTime, Check(Answer(hash: _hash)));
        Assert.Equal(TimedAuditOutcome.Slow, Check(Answer(hash: _hash), isLate: true));
    }

    [Fact]
    public void Check_WrongOrMissingHash_IsDifferent()
    {
        Assert.Equal(TimedAuditOutcome.Different, Check(Answer(hash: Hash256.Compute("other"u8)), isLate: true));
        Assert.Equal(TimedAuditOutcome.Different, Check(Answer()));
    }

    [Theory]
    [InlineData(V1.AnswerState.NotHeld, TimedAuditOutcome.NotHeld)]
    [InlineData(V1.AnswerState.Trash, TimedAuditOutcome.NotHeld)]
    [InlineData(V1.AnswerState.Busy, TimedAuditOutcome.Unknown)]
    [InlineData(V1.AnswerState.Unspecified, TimedAuditOutcome.Unknown)]
    [InlineData((V1.AnswerState)77, TimedAuditOutcome.Unknown)]
    public void Check_StateOtherThanHeld_IsNotHeldOrUnknown(V1.AnswerState state, TimedAuditOutcome outcome) =>
        Assert.Equal(outcome, Check(Answer(state)));

    [Fact]
    public void Check_ReplayOrWrongSignature_IsUnknown()
    {
        Assert.Equal(TimedAuditOutcome.Unknown, Check(Answer(hash: _hash), challenge: Challenge(nonce: 8)));
        Assert.Equal(TimedAuditOutcome.Unknown, Check(Answer(hash: _hash), challenge: Challenge(slice: 2)));
        var changed = Answer(hash: _hash);
        changed.Hash = Answer(hash: Hash256.Compute("other"u8)).Hash;
        Assert.Equal(TimedAuditOutcome.Unknown, Check(changed));
        var wrongSigner =
            TimedAuditAnswerCodec.Create(
                TestRecords.Alice, TestRecords.Network, Challenge(), V1.AnswerState.Held, _hash);
        Assert.Equal(TimedAuditOutcome.Unknown, Check(wrongSigner));
    }

    /// <summary>The limit for all 16 spans falls between a read at 50 MB/s and a download at 100 Mbit/s.</summary>
    [Fact]
    public void TimeLimit_AllowsADiskReadButNotADownload()
    {
        const long bytes = (long)HashChallengeRangeSelector.MaxSpans * HashChallengeRangeSelector.LeavesPerSpan << 14;
        Assert.Equal(64 << 20, bytes);
        Assert.Equal(2_342, TimedAuditAnswerCodec.GetTimeLimitMs(bytes));
        Assert.InRange(TimedAuditAnswerCodec.GetTimeLimitMs(bytes), bytes / 50_000, bytes / 12_500);
        // The smallest slice that gets a timed challenge.
        const long minBytes = (long)HashChallengeRangeSelector.MinLeaves << 14;
        Assert.InRange(TimedAuditAnswerCodec.GetTimeLimitMs(minBytes), minBytes / 50_000, minBytes / 12_500);
    }

    [Fact]
    public void Read_ChallengeBeyondLimits_IsRejected()
    {
        static V1.Challenge With(Action<V1.Challenge> change)
        {
            var message = Challenge().ToMessage();
            change(message);
            return message;
        }

        Assert.Equal(Challenge(), TimedAuditChallenge.Read(With(_ => { })));
        Assert.Null(TimedAuditChallenge.Read(With(m => m.Spans = 17)));
        Assert.Null(TimedAuditChallenge.Read(With(m => m.Spans = 0)));
        Assert.Null(TimedAuditChallenge.Read(With(m => m.Leaves = 1)));
        Assert.Null(TimedAuditChallenge.Read(With(m => m.Slice = 4096)));
        Assert.Null(TimedAuditChallenge.Read(With(m => m.Nonce = Google.Protobuf.ByteString.Empty)));
    }
}
