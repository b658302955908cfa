using System.Text.Json;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Protocol;

public sealed class ProgressVectorTests
{
    private static readonly JsonElement _file = Vectors.Load("progress");
    private static readonly NetworkId _network = new(Vectors.Load("keys").Hash("network"));

    [Fact]
    public void LeafDraws_MatchVectors()
    {
        Assert.True(Nonce.TryRead(_file.Bytes("nonce"), out var nonce));
        foreach (var vector in _file.All("draws"))
        {
            var parts = SliceProgressMap.FromBitmap(vector.Bytes("parts"));
            Assert.Equal(vector.Bytes("parts"), parts.ToArray());
            var drawn = ChallengeLeafSelector.SelectWithin(
                CreateLayout(vector.Int("pieces_per_slice")), nonce, _file.Hash("model"), vector.Int("slice"), parts);
            MerkleLeafPosition[] one = drawn is { } place ? [place] : [];
            Assert.Equal(vector.All("drawn").Select(d => new MerkleLeafPosition(d.Int("file"), d.Int("leaf"))), one);
        }
    }

    [Fact]
    public void AnswerSignaturesAndVerdicts_MatchVectors()
    {
        var model = new TestModel();
        foreach (var vector in _file.All("answers"))
        {
            var message = V1.Frame.Parser.ParseFrom(vector.Bytes("challenge")).Challenge;
            var challenge = DownloadProofChallenge.Read(message)!;
            Assert.Null(PossessionChallenge.Read(message));
            Assert.Equal(message, challenge.ToMessage());
            var answer = V1.Frame.Parser.ParseFrom(vector.Bytes("answer")).Answer;
            var signer = new ReplaySigner(answer);
            var proof = answer.State == V1.AnswerState.Held
                ? PossessionProof.Prove(model.Metainfo, model.Leaves, challenge.SelectLeaf(model.Leaves)!.Value,
                    model.Contents[0])
                : null;
            var created = DownloadProofAnswerCodec.Create(signer, _network, challenge, answer.State, proof);
            Assert.Equal(vector.Bytes("signed_bytes"), signer.Signed);
            Assert.Equal(vector.Bytes("answer"), new V1.Frame { Answer = created }.ToByteArray());
            Assert.Equal(
                GetExpectedOutcome(vector),
                DownloadProofAnswerCodec.Check(answer, NodeId.FromPublicKey(signer.PublicKey), _network,
                new EcdsaVerifier(), challenge, model.Leaves).Outcome);
        }
    }

    private static SliceMerkleLeafMap CreateLayout(int piecesPerSlice)
    {
        var manifest = new V1.Manifest();
        manifest.Files.AddRange(_file.GetProperty("sizes").EnumerateArray().Select((size, i) => new V1.ManifestFile
        {
            Path = $"{i}",
            Bytes = (ulong)size.GetInt64(),
            Sha256 = ByteString.CopyFrom(new byte[Hash256.Size]),
            PiecesRoot = ByteString.CopyFrom(new byte[Hash256.Size]),
        }));
        return SliceMerkleLeafMap.Create(Manifest.Parse(manifest.ToByteArray()).Manifest!, SwarmFixture.Model(0, 1) with
        {
            PieceLength = _file.Int("piece_length"),
            PiecesPerSlice = piecesPerSlice,
        });
    }

    private static StorageChallengeOutcome GetExpectedOutcome(JsonElement vector) => vector.Int("state") switch
    {
        1 => StorageChallengeOutcome.Proven,
        3 => StorageChallengeOutcome.NotHeld,
        _ => StorageChallengeOutcome.Unknown,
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
