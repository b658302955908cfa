using System.Text.Json;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Protocol;

public sealed class RecordVectorTests
{
    private static readonly NetworkId _network = new(Vectors.Load("keys").Hash("network"));
    private static readonly string[] _files = ["catalogue-records", "node-records"];

    public static IEnumerable<JsonElement> Accepted => _files.SelectMany(file => Vectors.Load(file).All("accepted"));

    private static Instant GetNow(string file) => new(5_000_000, (long)Vectors.Load(file).Number("now_ms"));

    /// <summary>Returns the vector's signature, because ECDSA signatures are randomised.</summary>
    private sealed class ReplaySigner(JsonElement vector) : ISigner
    {
        public byte[] Signed { get; private set; } = [];

        public byte[] PublicKey => Vectors.Load("keys").All("keys")
            .Single(key => key.Text("name") == vector.Text("author")).Bytes("spki");

        public byte[] Sign(ReadOnlySpan<byte> data)
        {
            Signed = data.ToArray();
            return vector.Bytes("signature");
        }
    }

    [Fact]
    public void AcceptedRecords_SignedBytesAndEnvelopes_MatchVectors()
    {
        foreach (var vector in Accepted)
        {
            var signer = new ReplaySigner(vector);
            var record = RecordEnvelopeCodec.Write(
                signer, _network, (RecordKind)vector.Int("kind"), vector.Bytes("subject"), GetBody(vector),
                vector.Number("seq"), (long)vector.Number("issued_ms"), vector.Int("ttl_s") * 1000L);
            Assert.Equal(vector.Bytes("signed_bytes"), signer.Signed);
            Assert.Equal(vector.Hash("id"), record.Id);
            Assert.Equal(vector.Bytes("envelope"), record.Bytes.ToArray());
            Assert.True(RecordEnvelopeCodec.IsSigned(record, _network, new EcdsaVerifier()), vector.Text("name"));
        }
    }

    [Fact]
    public void AcceptedRecords_Bodies_MatchVectorFields()
    {
        foreach (var vector in Accepted.Where(v => v.Text("message").Length > 0))
        {
            var type = VectorMessages.FindType(vector.Text("message"));
            byte[] fields = [.. VectorMessages.Create(type, vector.GetProperty("fields")).ToByteArray(),
                .. vector.Bytes("unknown_fields")];
            Assert.Equal(Convert.ToHexStringLower(vector.Bytes("body")), Convert.ToHexStringLower(fields));
        }
    }

    [Fact]
    public void AcceptedRecords_OfferedInOrder_AreStoredUnchanged()
    {
        var (set, now) = Fill();
        foreach (var vector in Accepted)
        {
            var record = set.Find(vector.Hash("id"));
            Assert.True(record is not null, $"'{vector.Text("name")}' is not in the set");
            Assert.Equal(vector.Bytes("envelope"), record.Bytes.ToArray());
        }
        Assert.Empty(set.Expire(now));
    }

    [Fact]
    public void RejectedRecords_Verdicts_MatchVectors()
    {
        var (set, _) = Fill();
        foreach (var vector in Vectors.Load("refusals").All("offered"))
        {
            var verdict = set.Offer(vector.Bytes("envelope"), GetNow("refusals"), out _);
            Assert.True(verdict.ToString() == vector.Text("verdict"), $"'{vector.Text("name")}' is {verdict}");
        }
        Assert.Single(set.Equivocators);
    }

    private static (GossipRecordSet Set, Instant Now) Fill()
    {
        var set = new GossipRecordSet(_network, new EcdsaVerifier());
        foreach (var file in _files)
            foreach (var vector in Vectors.Load(file).All("accepted"))
            {
                var verdict = set.Offer(vector.Bytes("envelope"), GetNow(file), out _);
                Assert.True(verdict == AddRecordResult.Accepted, $"'{vector.Text("name")}' is {verdict}");
            }
        return (set, GetNow("node-records"));
    }

    /// <summary>
    /// Returns a message that serialises to the vector's body: an empty message type keeps all fields as unknown.
    /// </summary>
    private static V1.Prune GetBody(JsonElement vector) => V1.Prune.Parser.ParseFrom(vector.Bytes("body"));
}
