using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Audits;

namespace WeightSwarm.Tests.Core.Protocol.Proofs;

public sealed class PossessionChallengeAnswerTests
{
    private readonly AuditedModel _model = new();

    private PossessionChallenge Challenge(int slice = 1, UInt128 nonce = default) =>
        new(new Nonce(nonce + 7), _model.Entry.ModelId, slice, 3);

    private V1.Answer Answer(
        PossessionChallenge challenge, V1.AnswerState state = V1.AnswerState.Held, long ticketMs = 0) =>
        PossessionChallengeAnswer.Create(TestRecords.Bob, TestRecords.Network, challenge, state,
            [.. ChallengeLeafSelector.Select(
                _model.ByTorrent, challenge.Nonce, challenge.Model, challenge.Slice, challenge.Leaves)
                .Select(_model.Prove)], ticketMs);

    private ChallengeVerdict Check(V1.Answer answer, PossessionChallenge challenge) => PossessionChallengeAnswer.Check(
        answer, TestRecords.Bob.Id, TestRecords.Network, TestRecords.Bob, challenge, _model.ByManifest);

    [Fact]
    public void Check_HonestAnswer_IsProvenForEverySlice()
    {
        for (var slice = 0; slice < _model.Entry.Slices; slice++)
        {
            var verdict = Check(Answer(Challenge(slice), ticketMs: 99), Challenge(slice));
            Assert.Equal(new ChallengeVerdict(StorageChallengeOutcome.Proven, 99, ""), verdict);
        }
    }

    [Theory]
    [InlineData(V1.AnswerState.Trash, StorageChallengeOutcome.NotHeld)]
    [InlineData(V1.AnswerState.NotHeld, StorageChallengeOutcome.NotHeld)]
    [InlineData(V1.AnswerState.Busy, StorageChallengeOutcome.Unknown)]
    [InlineData(V1.AnswerState.Unspecified, StorageChallengeOutcome.Unknown)]
    [InlineData((V1.AnswerState)77, StorageChallengeOutcome.Unknown)]
    public void Check_StateOtherThanHeld_IsNotProven(V1.AnswerState state, StorageChallengeOutcome outcome) =>
        Assert.Equal(outcome, Check(Answer(Challenge(), state), Challenge()).Outcome);

    [Fact]
    public void Check_ReplayForAnotherNonceSliceOrModel_IsNotProven()
    {
        var answer = Answer(Challenge());
        Assert.NotEqual(StorageChallengeOutcome.Proven, Check(answer, Challenge(nonce: 1)).Outcome);
        Assert.NotEqual(StorageChallengeOutcome.Proven, Check(answer, Challenge(slice: 2)).Outcome);
        Assert.NotEqual(
            StorageChallengeOutcome.Proven, Check(answer, Challenge() with { Model = Hash256.Compute("x"u8) }).Outcome);
    }

    [Fact]
    public void Check_WrongSigner_IsNotProven()
    {
        var answer = PossessionChallengeAnswer.Create(
            TestRecords.Alice, TestRecords.Network, Challenge(), V1.AnswerState.Held, [], 0);
        Assert.Equal("the answer is signed by the wrong node", Check(answer, Challenge()).Fault);
    }

    [Fact]
    public void Check_AnyByteChanged_IsNotProven()
    {
        const ulong seed = 4_711;
        var random = new SplitMix64(seed);
        var challenge = Challenge();
        var honest = Answer(challenge).ToByteArray();
        for (var i = 0; i < 10_000; i++)
        {
            var bytes = (byte[])honest.Clone();
            bytes[random.NextBelow(bytes.Length)] ^= (byte)(1 + random.NextBelow(255));
            if (TryParse(bytes) is not { } answer) continue;
            Assert.True(
                Check(answer, challenge).Outcome != StorageChallengeOutcome.Proven, $"mutant {i} of seed {seed}");
        }
    }

    /// <summary>A holder that lost its data still has its key, so it can sign anything.</summary>
    [Fact]
    public void Check_WrongBytesWithValidSignature_Fails()
    {
        var challenge = Challenge();
        for (var at = 0; at < 3; at++)
        {
            var proofs = ChallengeLeafSelector.Select(
                _model.ByTorrent, challenge.Nonce, challenge.Model, challenge.Slice, 3)
                .Select(_model.Prove).ToArray();
            proofs[at] = proofs[at] with { Block = new byte[proofs[at].Block.Length] };
            var answer = PossessionChallengeAnswer.Create(
                TestRecords.Bob, TestRecords.Network, challenge, V1.AnswerState.Held, proofs, 0);
            var verdict = Check(answer, challenge);
            Assert.Equal(StorageChallengeOutcome.Failed, verdict.Outcome);
            Assert.Contains("does not match the file's hash", verdict.Fault, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Check_UnclesWithWrongLength_Fails()
    {
        var answer = Answer(Challenge());
        answer.Proofs[0].Uncles = ByteString.CopyFrom(new byte[33]);
        Assert.Equal(StorageChallengeOutcome.Failed, Check(answer, Challenge()).Outcome);
        answer.Proofs[0].Uncles = ByteString.CopyFrom(new byte[100_000 * 32]);
        Assert.Equal(StorageChallengeOutcome.Failed, Check(answer, Challenge()).Outcome);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(Hash256.Size)]
    public void Check_CorrectUnclesWithTrailingBytes_FailsByTheirNumber(int trailing)
    {
        var answer = Answer(Challenge());
        answer.Proofs[0].Uncles = ByteString.CopyFrom([.. answer.Proofs[0].Uncles, .. new byte[trailing]]);
        Assert.Contains("hashes in its proof", Check(answer, Challenge()).Fault, StringComparison.Ordinal);
    }

    [Fact]
    public void Check_LargestTicket_DoesNotOverflow() =>
        Assert.Equal(1L << 53, Check(Answer(Challenge(), ticketMs: -1), Challenge()).TicketMs);

    [Fact]
    public void Read_ChallengeWithinLimits_RoundTrips() =>
        Assert.Equal(Challenge(), PossessionChallenge.Read(Challenge().ToMessage()));

    [Theory]
    [InlineData(15, 32, 0, 3)]
    [InlineData(16, 31, 0, 3)]
    [InlineData(16, 32, 4096, 3)]
    [InlineData(16, 32, 0, 0)]
    [InlineData(16, 32, 0, 9)]
    public void Read_ChallengeBeyondLimits_IsRejected(int nonce, int model, uint slice, uint leaves) =>
        Assert.Null(PossessionChallenge.Read(new V1.Challenge
        {
            Nonce = ByteString.CopyFrom(new byte[nonce]),
            Model = ByteString.CopyFrom(new byte[model]),
            Slice = slice,
            Leaves = leaves,
        }));

    private static V1.Answer? TryParse(byte[] bytes)
    {
        try
        {
            return V1.Answer.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
