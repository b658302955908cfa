using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Audits;

namespace WeightSwarm.Tests.Core.Protocol.Proofs;

public sealed class DownloadProofAnswerCodecTests
{
    private readonly AuditedModel _model = new();

    private DownloadProofChallenge Challenge(int slice = 1, UInt128 nonce = default, byte parts = 1) =>
        new(new Nonce(nonce + 7), _model.Entry.ModelId, slice, SliceProgressMap.FromBitmap([parts]));

    private V1.Answer Answer(DownloadProofChallenge challenge, V1.AnswerState state = V1.AnswerState.Held) =>
        DownloadProofAnswerCodec.Create(TestRecords.Bob, TestRecords.Network, challenge, state,
            _model.Prove(challenge.SelectLeaf(_model.ByTorrent)!.Value));

    private ChallengeVerdict Check(V1.Answer answer, DownloadProofChallenge challenge) =>
        DownloadProofAnswerCodec.Check(
        answer, TestRecords.Bob.Id, TestRecords.Network, TestRecords.Bob, challenge, _model.ByManifest);

    [Fact]
    public void Check_DrawnLeaf_IsProvenForEveryPartOfEverySlice()
    {
        for (var slice = 0; slice < _model.Entry.Slices; slice++)
            for (var part = 0; part < _model.Entry.GetPieceRange(slice).Count; part++)
                Assert.Equal(new ChallengeVerdict(StorageChallengeOutcome.Proven, 0, ""), Check(
                    Answer(Challenge(slice, parts: (byte)(1 << part))), Challenge(slice, parts: (byte)(1 << part))));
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
    public void Check_ReplayForAnotherNonceSliceModelOrParts_IsNotProven()
    {
        var answer = Answer(Challenge(parts: 3));
        Assert.Equal(StorageChallengeOutcome.Proven, Check(answer, Challenge(parts: 3)).Outcome);
        Assert.NotEqual(StorageChallengeOutcome.Proven, Check(answer, Challenge(nonce: 1, parts: 3)).Outcome);
        Assert.NotEqual(StorageChallengeOutcome.Proven, Check(answer, Challenge(slice: 2, parts: 3)).Outcome);
        Assert.NotEqual(StorageChallengeOutcome.Proven, Check(answer, Challenge(parts: 2)).Outcome);
        Assert.NotEqual(StorageChallengeOutcome.Proven,
            Check(answer, Challenge(parts: 3) with { Model = Hash256.Compute("x"u8) }).Outcome);
    }

    [Fact]
    public void Check_WrongSigner_IsUnknown()
    {
        var answer = DownloadProofAnswerCodec.Create(
            TestRecords.Alice, TestRecords.Network, Challenge(), V1.AnswerState.Held, null);
        Assert.Equal((StorageChallengeOutcome.Unknown, "the answer is signed by the wrong node"),
            (Check(answer, Challenge()).Outcome, Check(answer, Challenge()).Fault));
    }

    [Fact]
    public void Check_AnyByteChanged_IsNotProven()
    {
        const ulong seed = 4_712;
        var random = new SplitMix64(seed);
        var honest = Answer(Challenge()).ToByteArray();
        var failed = 0;
        for (var i = 0; i < 10_000; i++)
        {
            var bytes = (byte[])honest.Clone();
            bytes[random.NextBelow(bytes.Length)] ^= (byte)(1 + random.NextBelow(255));
            if (TryParse(bytes) is not { } answer) continue;
            var outcome = Check(answer, Challenge()).Outcome;
            Assert.True(outcome != StorageChallengeOutcome.Proven, $"mutant {i} of seed {seed}");
            if (outcome == StorageChallengeOutcome.Failed) failed++;
        }
        // Only the uncles are unsigned, so only there can corruption in transit look like a false answer.
        Assert.InRange(failed, 0, 1_000);
    }

    /// <summary>A claimant can sign anything.</summary>
    [Fact]
    public void Check_WrongBytesWrongLeafOrNoLeaf_Fails()
    {
        var challenge = Challenge(parts: 3);
        var leaf = challenge.SelectLeaf(_model.ByTorrent)!.Value;
        var honest = _model.Prove(leaf);
        foreach (var proof in (MerkleLeafProof?[])[
            honest with { Block = new byte[honest.Block.Length] },
            _model.Prove(_model.GetLeaves(1).First(place => place != leaf)), null])
        {
            var answer = DownloadProofAnswerCodec.Create(
                TestRecords.Bob, TestRecords.Network, challenge, V1.AnswerState.Held, proof);
            Assert.Equal(StorageChallengeOutcome.Failed, Check(answer, challenge).Outcome);
        }
    }

    [Fact]
    public void Check_PartsOutsideTheSlice_IsUnknown()
    {
        var challenge = Challenge() with { Parts = SliceProgressMap.FromBitmap([0, 0, 0, 1]) };
        Assert.Null(challenge.SelectLeaf(_model.ByManifest));
        var answer = DownloadProofAnswerCodec.Create(
            TestRecords.Bob, TestRecords.Network, challenge, V1.AnswerState.Held, null);
        Assert.Equal(StorageChallengeOutcome.Unknown, Check(answer, challenge).Outcome);
    }

    [Fact]
    public void Read_AcceptsOnlyChallengesWithinLimits()
    {
        var message = Challenge().ToMessage();
        Assert.Equal(Challenge(), DownloadProofChallenge.Read(message));
        Assert.Null(PossessionChallenge.Read(message));
        foreach (var change in (Action<V1.Challenge>[])[
            m => m.Nonce = ByteString.CopyFrom(new byte[15]), m => m.Model = ByteString.Empty,
            m => m.Slice = 4096, m => m.Leaves = 1, m => m.Parts = ByteString.Empty,
            m => m.Parts = ByteString.CopyFrom(new byte[SliceProgressMap.MaxBytes]),
            m => m.Parts = ByteString.CopyFrom([.. Enumerable.Repeat((byte)1, SliceProgressMap.MaxBytes + 1)])])
        {
            var wrong = message.Clone();
            change(wrong);
            Assert.Null(DownloadProofChallenge.Read(wrong));
        }
    }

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
