using System.Buffers.Binary;
using Google.Protobuf;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Reads and writes the pages that list the models which a node has yet to verify on its disks.</summary>
internal static class DiskCheckCodec
{
    public const int MaxPages = 8, MaxListed = 3_840;

    public static uint Shorten(Hash256 model) => (uint)(model.Prefix >> 32);

    public static V1.DiskCheck Write(uint[] models)
    {
        var bytes = new byte[sizeof(uint) * models.Length];
        for (var i = 0; i < models.Length; i++)
            BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(sizeof(uint) * i), models[i]);
        return new() { Models = ByteString.CopyFrom(bytes) };
    }

    /// <summary>Returns the short ids, ascending; none for an invalid record, which older daemons forward.</summary>
    public static ImmutableArray<uint> Read(Record record)
    {
        try
        {
            var bytes = V1.DiskCheck.Parser.ParseFrom(record.Body).Models;
            if (record.Subject is not [< MaxPages] || bytes.Length % sizeof(uint) != 0) return [];
            return
            [
                .. Enumerable.Range(0, bytes.Length / sizeof(uint))
                    .Select(i => BinaryPrimitives.ReadUInt32BigEndian(bytes.Span[(sizeof(uint) * i)..])).Order(),
            ];
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return [];
        }
    }
}
