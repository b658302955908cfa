using System.Collections.Immutable;
using System.Text.Json;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Protocol;

public sealed class TimedVectorTests
{
    private static readonly JsonElement _file = Vectors.Load("timed");
    private static readonly NetworkId _network = new(Vectors.Load("keys").Hash("network"));

    [Fact]
    public void SpanDraws_MatchVectors()
    {
        Assert.True(Nonce.TryRead(_file.Bytes("nonce"), out var nonce));
        var layout = CreateLayout([.. _file.GetProperty("sizes").EnumerateArray().Select(s => s.GetInt64())]);
        foreach (var vector in _file.All("draws"))
            Assert.Equal(
                vector.All("runs")
                    .Select(r => new MerkleLeafRange(r.Int("file"), r.Int("first_leaf"), r.Int("leaves"))),
                HashChallengeRangeSelector.Select(
                    layout, nonce, _file.Hash("model"), vector.Int("slice"), vector.Int("spans")));
    }

    [Fact]
    public void AnswerSignaturesAndVerdicts_MatchVectors()
    {
        var model = new TestModel();
        foreach (var vector in _file.All("answers"))
        {
            var message = V1.Frame.Parser.ParseFrom(vector.Bytes("challenge")).Challenge;
            var challenge = TimedAuditChallenge.Read(message)!;
            Assert.Null(PossessionChallenge.Read(message));
            Assert.Equal(message, challenge.ToMessage());
            var answer = V1.Frame.Parser.ParseFrom(vector.Bytes("answer")).Answer;
            var expected = ComputeExpectedHash(model, challenge);
            var signer = new ReplaySigner(answer);
            var held = answer.State == V1.AnswerState.Held;
            var created = TimedAuditAnswerCodec.Create(
                signer, _network, challenge, answer.State, held ? expected : null);
            Assert.Equal(vector.Bytes("signed_bytes"), signer.Signed);
            Assert.Equal(vector.Bytes("answer"), new V1.Frame { Answer = created }.ToByteArray());
            Assert.Equal(
                GetExpectedOutcome(vector),
                TimedAuditAnswerCodec.Check(answer, NodeId.FromPublicKey(signer.PublicKey), _network,
                new EcdsaVerifier(), challenge, expected, isLate: false));
        }
    }

    private static Hash256 ComputeExpectedHash(TestModel model, TimedAuditChallenge challenge)
    {
        List<byte> hashed = [.. challenge.Nonce.ToArray()];
        foreach (var run in HashChallengeRangeSelector.Select(
            model.Leaves, challenge.Nonce, challenge.Model, challenge.Slice, challenge.Spans))
            hashed.AddRange(model.Contents[run.File]
                .Skip((int)run.FirstLeaf * PieceLength.LeafBytes).Take((int)run.Leaves * PieceLength.LeafBytes));
        return Hash256.Compute([.. hashed]);
    }

    private static SliceMerkleLeafMap CreateLayout(ImmutableArray<long> sizes)
    {
        var manifest = new V1.Manifest();
        manifest.Files.AddRange(sizes.Select((size, i) => new V1.ManifestFile
        {
            Path = $"{i}",
            Bytes = (ulong)size,
            Sha256 = ByteString.CopyFrom(new byte[Hash256.Size]),
            PiecesRoot = ByteString.CopyFrom(new byte[Hash256.Size]),
        }));
        return SliceMerkleLeafMap.Create(Manifest.Parse(manifest.ToByteArray()).Manifest!, SwarmFixture.Model(0, 1) with
        {
            PieceLength = _file.Int("piece_length"),
            PiecesPerSlice = _file.Int("pieces_per_slice"),
        });
    }

    private static TimedAuditOutcome GetExpectedOutcome(JsonElement vector) => vector.Int("state") switch
    {
        1 => TimedAuditOutcome.InTime,
        3 => TimedAuditOutcome.NotHeld,
        _ => TimedAuditOutcome.Unknown,
    };

    private sealed class ReplaySigner(V1.Answer answer) : ISigner
    {
        public byte[] Signed { get; private set; } = [];
        public byte[] PublicKey => answer.Author.ToByteArray();

        public byte[] Sign(ReadOnlySpan<byte> data)
        {
            Signed = data.ToArray();
            return answer.Signature.ToByteArray();
        }
    }
}
