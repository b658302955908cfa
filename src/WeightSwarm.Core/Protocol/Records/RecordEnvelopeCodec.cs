using System.Buffers.Binary;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Encodes, decodes and signs record envelopes. The signature covers a domain string, the network id, the author's key
/// and every field with its length, so no field can be mistaken for another (libp2p RFC 0002, BEP 44). The record id is
/// the hash of those bytes, so it differs even if two authors make the same statement.
/// </summary>
public static class RecordEnvelopeCodec
{
    /// <summary>Maximum size of a serialised envelope, in bytes.</summary>
    public const int MaxBytes = 16 * 1024;
    /// <summary>Maximum size in bytes of a record's subject, the key that says what the record is about.</summary>
    public const int MaxSubjectBytes = 64;
    /// <summary>Maximum size of an author's key, in bytes. A P-256 key has 91.</summary>
    public const int MaxAuthorBytes = 128;

    private static readonly MessageParser<V1.Envelope> _strictParser =
        V1.Envelope.Parser.WithDiscardUnknownFields(true);

    private static ReadOnlySpan<byte> Domain => "weightswarm/1\0"u8;

    /// <summary>Decodes a record; null if the bytes are not a valid envelope.</summary>
    public static Record? Read(ReadOnlyMemory<byte> bytes, NetworkId network)
    {
        if (bytes.Length is 0 or > MaxBytes) return null;
        V1.Envelope envelope;
        try
        {
            envelope = _strictParser.ParseFrom(bytes.Span);
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return null;
        }
        // Reject data that the signature does not cover, or a forwarding node could pad the record.
        return IsWithinLimits(envelope) && envelope.CalculateSize() == bytes.Length
            ? CreateRecord(bytes.ToArray(), envelope, network) : null;
    }

    /// <summary>Creates and signs a record.</summary>
    public static Record Write(
        ISigner signer, NetworkId network, RecordKind kind, ReadOnlySpan<byte> subject, IMessage body,
        ulong seq, long issuedMs, long ttlMs) =>
        Write(signer, network, kind, subject, body.ToByteString(), seq, issuedMs, ttlMs);

    /// <summary>Creates and signs a record with an already serialised body.</summary>
    public static Record Write(
        ISigner signer, NetworkId network, RecordKind kind, ReadOnlySpan<byte> subject, ByteString body,
        ulong seq, long issuedMs, long ttlMs)
    {
        var envelope = new V1.Envelope
        {
            Author = ByteString.CopyFrom(signer.PublicKey),
            Kind = (uint)kind,
            Subject = ByteString.CopyFrom(subject),
            Seq = seq,
            IssuedMs = (ulong)issuedMs,
            TtlS = (uint)Math.Max(1, ttlMs / 1000),
            Body = body,
        };
        envelope.Signature = ByteString.CopyFrom(signer.Sign(GetSignedBytes(envelope, network)));
        var bytes = envelope.ToByteArray();
        if (bytes.Length > MaxBytes)
            throw new ArgumentException($"a {kind} record of {bytes.Length} bytes is over the limit of {MaxBytes}");
        return CreateRecord(bytes, envelope, network);
    }

    /// <summary>Whether the author signed this record for this network.</summary>
    public static bool IsSigned(Record record, NetworkId network, ISignatureVerifier verifier) => verifier.Verify(
        record.PublicKey, GetSignedBytes(record, network), record.Signature);

    private static Record CreateRecord(byte[] bytes, V1.Envelope envelope, NetworkId network) =>
        new(bytes, envelope, Hash256.Compute(GetSignedBytes(envelope, network)));

    private static bool IsWithinLimits(V1.Envelope envelope) =>
        envelope.Author.Length is > 0 and <= MaxAuthorBytes &&
        envelope.Subject.Length <= MaxSubjectBytes &&
        envelope.Kind is > 0 and <= ushort.MaxValue &&
        envelope.Signature.Length is > 0 and <= 128 &&
        envelope.IssuedMs < 1UL << 53 && envelope.TtlS > 0;

    private static byte[] GetSignedBytes(Record r, NetworkId network) => GetSignedBytes(
        network, r.PublicKey, (uint)r.Kind, r.Subject, r.Seq, (ulong)r.IssuedMs, r.TtlS, r.Body);

    private static byte[] GetSignedBytes(V1.Envelope e, NetworkId network) => GetSignedBytes(
        network, e.Author.Span, e.Kind, e.Subject.Span, e.Seq, e.IssuedMs, e.TtlS, e.Body.Span);

    private static byte[] GetSignedBytes(
        NetworkId network, ReadOnlySpan<byte> author, uint kind, ReadOnlySpan<byte> subject, ulong seq, ulong issuedMs,
        uint ttlS, ReadOnlySpan<byte> body)
    {
        var lengths = Domain.Length + Hash256.Size + author.Length + subject.Length + body.Length;
        var size = lengths + 2 + 2 + 2 + 8 + 8 + 4 + 4;
        var buffer = new byte[size];
        var rest = buffer.AsSpan();
        Domain.CopyTo(rest);
        rest = rest[Domain.Length..];
        network.Hash.CopyTo(rest);
        rest = rest[Hash256.Size..];
        rest = PutShort(rest, author.Length);
        rest = Put(rest, author);
        rest = PutShort(rest, (int)kind);
        rest = PutShort(rest, subject.Length);
        rest = Put(rest, subject);
        BinaryPrimitives.WriteUInt64LittleEndian(rest, seq);
        BinaryPrimitives.WriteUInt64LittleEndian(rest[8..], issuedMs);
        BinaryPrimitives.WriteUInt32LittleEndian(rest[16..], ttlS);
        BinaryPrimitives.WriteUInt32LittleEndian(rest[20..], (uint)body.Length);
        Put(rest[24..], body);
        return buffer;
    }

    private static Span<byte> PutShort(Span<byte> to, int value)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(to, (ushort)value);
        return to[2..];
    }

    private static Span<byte> Put(Span<byte> to, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(to);
        return to[bytes.Length..];
    }
}
