using Google.Protobuf;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// The positions of a signed gossip record's fields within its serialised bytes. A node keeps tens of thousands of
/// records, so it stores their bytes once instead of copying each field.
/// </summary>
internal readonly record struct EnvelopeFieldOffsets(
    EnvelopeFieldOffsets.FieldPosition Author, EnvelopeFieldOffsets.FieldPosition Subject,
    EnvelopeFieldOffsets.FieldPosition Body, EnvelopeFieldOffsets.FieldPosition Signature)
{
    internal readonly record struct FieldPosition(ushort Offset, ushort Length)
    {
        public ReadOnlySpan<byte> Slice(byte[] bytes) => bytes.AsSpan(Offset, Length);
    }

    /// <summary>
    /// Locates the fields of <paramref name="envelope"/> in its serialised bytes, which must have each field at most
    /// once and be no longer than <see cref="RecordEnvelopeCodec.MaxBytes"/>.
    /// </summary>
    public static EnvelopeFieldOffsets Locate(byte[] bytes, V1.Envelope envelope)
    {
        var parts = default(EnvelopeFieldOffsets);
        using var input = new CodedInputStream(bytes);
        while (input.ReadTag() is var tag and not 0)
        {
            input.SkipLastField();
            var end = (int)input.Position;
            parts = WireFormat.GetTagFieldNumber(tag) switch
            {
                V1.Envelope.AuthorFieldNumber => parts with { Author = EndingAt(end, envelope.Author) },
                V1.Envelope.SubjectFieldNumber => parts with { Subject = EndingAt(end, envelope.Subject) },
                V1.Envelope.BodyFieldNumber => parts with { Body = EndingAt(end, envelope.Body) },
                V1.Envelope.SignatureFieldNumber => parts with { Signature = EndingAt(end, envelope.Signature) },
                _ => parts,
            };
        }
        return parts;
    }

    private static FieldPosition EndingAt(int end, ByteString value) =>
        new((ushort)(end - value.Length), (ushort)value.Length);
}
