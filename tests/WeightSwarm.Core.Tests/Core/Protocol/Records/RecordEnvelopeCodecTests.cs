using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Protocol.Records;

public sealed class RecordEnvelopeCodecTests
{
    private static V1.Envelope Sample() => new()
    {
        Author = ByteString.CopyFrom([.. Enumerable.Range(0, 32).Select(i => (byte)i)]),
        Kind = 4,
        Subject = ByteString.CopyFrom([.. Enumerable.Repeat((byte)0xAA, 32)]),
        Seq = 5,
        IssuedMs = 1_800_000_000_000,
        TtlS = 3600,
        Body = ByteString.CopyFrom(0x0A, 1, 5),
        Signature = ByteString.CopyFrom(1, 2, 3),
    };

    private static NetworkId Network { get; } = new(Hash256.Compute("network"u8));

    [Fact]
    public void Id_KnownEnvelope_MatchesTheSpecification()
    {
        // SHA-256 of the 144-byte layout specified in records.proto, computed independently in Python.
        var record = RecordEnvelopeCodec.Read(Sample().ToByteArray(), Network)!;
        Assert.Equal("9305905451c74960307dd138fe0279787b453671eb3871b1a9d1228d28a0f9cb", record.Id.ToString());
    }

    [Fact]
    public void Read_AnEnvelope_KeepsItsBytesAndFields()
    {
        var bytes = Sample().ToByteArray();
        var record = RecordEnvelopeCodec.Read(bytes, Network)!;
        Assert.Equal(bytes, record.Bytes.ToArray());
        Assert.Equal((RecordKind.Holding, 5UL), (record.Kind, record.Seq));
        Assert.Equal((1_800_000_000_000, 3_600_000), (record.IssuedMs, record.TtlMs));
        Assert.Equal(20_833U, record.IssuedDay);
        Assert.Equal(NodeId.FromPublicKey(Sample().Author.Span), record.Author);
        Assert.Equal(RecordKey.Create(record.Author, RecordKind.Holding, Sample().Subject.Span), record.Key);
    }

    /// <summary>Protobuf does not guarantee the order of fields.</summary>
    [Theory]
    [InlineData(0, 0)]
    [InlineData(32, 3)]
    [InlineData(64, 128)]
    [InlineData(1, 15_000)]
    public void Read_FieldsInAnyOrder_FindsEachField(int subjectBytes, int bodyBytes)
    {
        var envelope = Sample();
        envelope.Subject = ByteString.CopyFrom([.. Enumerable.Repeat((byte)0xBB, subjectBytes)]);
        envelope.Body = ByteString.CopyFrom([.. Enumerable.Range(0, bodyBytes).Select(i => (byte)(i * 7))]);
        V1.Envelope[] fields =
        [
            new() { Signature = envelope.Signature }, new() { Body = envelope.Body }, new() { Kind = envelope.Kind },
            new() { IssuedMs = envelope.IssuedMs }, new() { Subject = envelope.Subject },
            new() { TtlS = envelope.TtlS }, new() { Seq = envelope.Seq }, new() { Author = envelope.Author },
        ];
        byte[] bytes = [.. fields.SelectMany(field => field.ToByteArray())];
        foreach (var encoding in new[] { envelope.ToByteArray(), bytes })
        {
            var record = RecordEnvelopeCodec.Read(encoding, Network)!;
            Assert.Equal(envelope.Author.ToByteArray(), record.PublicKey.ToArray());
            Assert.Equal(envelope.Subject.ToByteArray(), record.Subject.ToArray());
            Assert.Equal(envelope.Body.ToByteArray(), record.Body.ToArray());
            Assert.Equal(envelope.Signature.ToByteArray(), record.Signature.ToArray());
        }
    }

    public static TheoryData<string, bool> Limits => new()
    {
        { "author 0", false }, { "author 128", true }, { "author 129", false },
        { "subject 64", true }, { "subject 65", false },
        { "kind 0", false }, { "kind 65535", true }, { "kind 65536", false },
        { "signature 0", false }, { "signature 128", true }, { "signature 129", false },
        { "ttl 0", false }, { "issued 2^53-1", true }, { "issued 2^53", false },
    };

    [Theory]
    [MemberData(nameof(Limits))]
    public void Read_EnforcesFieldLimits(string fieldAndValue, bool accepted)
    {
        var (field, value) = fieldAndValue.Split(' ') is var parts ? (parts[0], parts[1]) : default;
        var envelope = Sample();
        var size = int.TryParse(value, out var n) ? n : 0;
        switch (field)
        {
            case "author": envelope.Author = ByteString.CopyFrom(new byte[size]); break;
            case "subject": envelope.Subject = ByteString.CopyFrom(new byte[size]); break;
            case "signature": envelope.Signature = ByteString.CopyFrom(new byte[size]); break;
            case "kind": envelope.Kind = (uint)size; break;
            case "ttl": envelope.TtlS = 0; break;
            default: envelope.IssuedMs = value == "2^53" ? 1UL << 53 : (1UL << 53) - 1; break;
        }
        Assert.Equal(accepted, RecordEnvelopeCodec.Read(envelope.ToByteArray(), Network) is not null);
    }

    [Fact]
    public void Read_AcceptsAtMost16KiB()
    {
        var envelope = Sample();
        envelope.Body = ByteString.CopyFrom(new byte[16_000]);
        envelope.Body = ByteString.CopyFrom(new byte[16_000 + RecordEnvelopeCodec.MaxBytes - envelope.CalculateSize()]);
        Assert.Equal(RecordEnvelopeCodec.MaxBytes, envelope.CalculateSize());
        Assert.NotNull(RecordEnvelopeCodec.Read(envelope.ToByteArray(), Network));
        envelope.Body = ByteString.CopyFrom(new byte[envelope.Body.Length + 1]);
        Assert.Null(RecordEnvelopeCodec.Read(envelope.ToByteArray(), Network));
        Assert.Null(RecordEnvelopeCodec.Read(ReadOnlyMemory<byte>.Empty, Network));
    }

    [Fact]
    public void Read_UnsignedPadding_IsRejected()
    {
        // Field 100, length-delimited, four bytes. The parser would skip it, but every node would relay it.
        byte[] padded = [.. Sample().ToByteArray(), 0xA2, 0x06, 4, 1, 2, 3, 4];
        Assert.Null(RecordEnvelopeCodec.Read(padded, Network));
    }

    [Fact]
    public void Signature_WithAnyFieldChanged_IsInvalid()
    {
        using var key = new EcdsaKey();
        var record = RecordEnvelopeCodec.Write(
            key, Network, RecordKind.Node, [1, 2], new V1.Node { FreeBytes = 7 }, 9, 1_800_000_000_000, 3_600_000);
        var verifier = new EcdsaVerifier();
        Assert.True(RecordEnvelopeCodec.IsSigned(record, Network, verifier));
        Assert.False(RecordEnvelopeCodec.IsSigned(record, new NetworkId(Hash256.Compute("other"u8)), verifier));
        foreach (var (name, change) in Changes())
        {
            var envelope = V1.Envelope.Parser.ParseFrom(record.Bytes.Span);
            change(envelope);
            var changed = RecordEnvelopeCodec.Read(envelope.ToByteArray(), Network)!;
            Assert.False(RecordEnvelopeCodec.IsSigned(changed, Network, verifier), name);
            if (name != "signature") Assert.NotEqual(record.Id, changed.Id);
        }
    }

    [Fact]
    public void Signature_WithBytesMovedBetweenFields_IsInvalid()
    {
        using var key = new EcdsaKey();
        var record = RecordEnvelopeCodec.Write(
            key, Network, RecordKind.Node, [1, 2], new V1.Node { FreeBytes = 7 }, 9, 1_800_000_000_000, 3_600_000);
        var envelope = V1.Envelope.Parser.ParseFrom(record.Bytes.Span);
        envelope.Subject = ByteString.CopyFrom(1);
        envelope.Body = ByteString.CopyFrom([2, .. envelope.Body.Span]);
        var moved = RecordEnvelopeCodec.Read(envelope.ToByteArray(), Network)!;
        Assert.False(RecordEnvelopeCodec.IsSigned(moved, Network, new EcdsaVerifier()));
    }

    [Fact]
    public void Write_OverTheLimit_NamesTheSize()
    {
        var body = new V1.Node { Version = new string('x', RecordEnvelopeCodec.MaxBytes) };
        var thrown = Assert.Throws<ArgumentException>(() => RecordEnvelopeCodec.Write(
            TestRecords.Alice, Network, RecordKind.Node, [], body, 1, 1, 1000));
        Assert.Contains("16384", thrown.Message, StringComparison.Ordinal);
    }

    private static List<(string Name, Action<V1.Envelope> Change)> Changes() =>
    [
        ("author", e => e.Author = Flip(e.Author)),
        ("kind", e => e.Kind++),
        ("subject", e => e.Subject = Flip(e.Subject)),
        ("seq", e => e.Seq++),
        ("issued", e => e.IssuedMs++),
        ("ttl", e => e.TtlS++),
        ("body", e => e.Body = Flip(e.Body)),
        ("signature", e => e.Signature = Flip(e.Signature)),
    ];

    private static ByteString Flip(ByteString bytes)
    {
        var copy = bytes.ToByteArray();
        copy[^1] ^= 1;
        return ByteString.CopyFrom(copy);
    }
}
