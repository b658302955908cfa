using System.Buffers.Binary;
using Google.Protobuf;

namespace WeightSwarm.Cli.Output.Json;

/// <summary>
/// One field of a message that this process has serialised. Unlike <see cref="CodedInputStream"/>, it copies nothing.
/// The default value stands for an absent field.
/// </summary>
/// <param name="Number">The field's number.</param>
/// <param name="Bits">The value of a number.</param>
/// <param name="Start">The offset of a string or a nested message.</param>
/// <param name="End">The offset of the next field.</param>
internal readonly record struct WireField(int Number, ulong Bits, int Start, int End)
{
    public bool IsAbsent => Number == 0;

    /// <summary>Reads the field at an offset; an absent one at the end of the message.</summary>
    public static WireField Read(ReadOnlySpan<byte> message, int at)
    {
        if (at == message.Length) return default;
        var tag = (uint)ReadVarint(message, ref at);
        var (bits, length) = WireFormat.GetTagWireType(tag) switch
        {
            WireFormat.WireType.Varint => (ReadVarint(message, ref at), 0),
            WireFormat.WireType.Fixed64 => (BinaryPrimitives.ReadUInt64LittleEndian(message[at..]), sizeof(ulong)),
            WireFormat.WireType.Fixed32 => (BinaryPrimitives.ReadUInt32LittleEndian(message[at..]), sizeof(uint)),
            _ => (0UL, (int)ReadVarint(message, ref at)),
        };
        return new WireField(WireFormat.GetTagFieldNumber(tag), bits, at, at + length);
    }

    public ReadOnlyMemory<byte> GetBytes(ReadOnlyMemory<byte> message) => message[Start..End];

    private static ulong ReadVarint(ReadOnlySpan<byte> message, ref int at)
    {
        var value = 0UL;
        for (var shift = 0; ; shift += 7)
        {
            value |= (ulong)(message[at] & 0x7f) << shift;
            if (message[at++] < 0x80) return value;
        }
    }
}
