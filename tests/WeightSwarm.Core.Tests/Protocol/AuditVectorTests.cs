using System.Collections.Immutable;
using System.Text.Json;
using Google.Protobuf;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Tests.Core.Replication.Audits;

namespace WeightSwarm.Tests.Protocol;

public sealed class AuditVectorTests
{
    private static readonly JsonElement _file = Vectors.Load("audits");
    private static readonly NetworkId _network = new(Vectors.Load("keys").Hash("network"));

    private readonly TestModel _model = new();

    [Fact]
    public void AuditAssignments_MatchVectors()
    {
        var members = _file.GetProperty("members").EnumerateArray()
            .Select(m => new NodeId(new Hash256(Vectors.Bytes(m)))).ToList();
        var now = new Instant(1, 1_800_000_000_000);
        var view = new SwarmView
        {
            Version = 1,
            Self = members[0],
            Policy = ReplicationPolicy.Default with { Domains = FailureDomainRule.Node },
            EpochSalt = default,
            Nodes = members.ToImmutableSortedDictionary(
                m => m, m => new NodeView { Id = m, DonatedBytes = 0, FreeBytes = 0 }),
            Models = [],
        };
        var schedule = new AuditSchedule(view, now);
        foreach (var vector in _file.All("duties"))
        {
            var copy = new ReplicaKey(new NodeId(vector.Hash("holder")), _file.Hash("model"), vector.Int("slice"));
            var epoch = vector.Int("epoch");
            Assert.Equal(
                vector.GetProperty("auditors").EnumerateArray().Select(a => new NodeId(new Hash256(Vectors.Bytes(a)))),
                schedule.GetAuditors(copy, epoch).AsEnumerable());
            Assert.Equal((long)vector.Number("start_ms"), AuditSchedule.GetStartMs(copy, epoch, TimingProfile.Real));
        }
    }

    [Fact]
    public void LeafDraws_MatchVectors()
    {
        Assert.True(Nonce.TryRead(_file.Bytes("nonce"), out var nonce));
        foreach (var vector in _file.All("draws"))
            Assert.Equal(
                vector.All("drawn").Select(place => new MerkleLeafPosition(place.Int("file"), place.Int("leaf"))),
                ChallengeLeafSelector.Select(
                    _model.Leaves, nonce, _file.Hash("model"), vector.Int("slice"), vector.Int("leaves")));
    }

    [Fact]
    public void AnswerSignaturesAndVerdicts_MatchVectors()
    {
        foreach (var vector in _file.All("answers"))
        {
            var challenge = PossessionChallenge.Read(V1.Frame.Parser.ParseFrom(vector.Bytes("challenge")).Challenge)!;
            var answer = V1.Frame.Parser.ParseFrom(vector.Bytes("answer")).Answer;
            var signer = new ReplaySigner(answer);
            var proofs = answer.State == V1.AnswerState.Held ? _held : [];
            var created = PossessionChallengeAnswer.Create(
                signer, _network, challenge, answer.State, proofs, (long)vector.Number("ticket_ms"));
            Assert.Equal(vector.Bytes("signed_bytes"), signer.Signed);
            Assert.Equal(vector.Bytes("answer"), new V1.Frame { Answer = created }.ToByteArray());
            var verdict = PossessionChallengeAnswer.Check(
                answer, NodeId.FromPublicKey(signer.PublicKey), _network, new EcdsaVerifier(), challenge,
                _model.Leaves);
            Assert.Equal(new ChallengeVerdict(
                GetExpectedOutcome(vector), (long)vector.Number("ticket_ms"), GetExpectedFault(vector)),
                verdict);
        }
    }

    // Slice 0 starts with a one-byte file, whose only leaf is its root.
    private static readonly MerkleLeafProof[] _held = [new(new TestModel().Contents[0], [])];

    private static StorageChallengeOutcome GetExpectedOutcome(JsonElement vector) => vector.Int("state") switch
    {
        1 => StorageChallengeOutcome.Proven,
        3 => StorageChallengeOutcome.NotHeld,
        _ => StorageChallengeOutcome.Unknown,
    };

    private static string GetExpectedFault(JsonElement vector) => vector.Int("state") == 0 ? "the node is busy" : "";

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
