using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Converts an entry's <see cref="SharedFiles"/> to and from protobuf.</summary>
internal static class SharedFilesCodec
{
    private const ulong MaxOffset = 1UL << 50;

    /// <summary>Skips invalid values, because older daemons accept an entry whatever this field contains.</summary>
    public static SharedFiles? Map(V1.SharedFiles? body)
    {
        if (body is null || !Hash256.TryRead(body.Family.Span, out var family)) return null;
        List<SharedRange> ranges = [];
        foreach (var model in body.Models.Take(SharedFiles.MaxModels))
        {
            if (!Hash256.TryRead(model.Model.Span, out var other)) continue;
            foreach (var values in model.Ranges.Chunk(3))
                if (values is [<= MaxOffset, <= MaxOffset, > 0 and <= MaxOffset])
                    ranges.Add(new SharedRange(other, (long)values[0], (long)values[1], (long)values[2]));
        }
        return new SharedFiles(family, [.. ranges.Take(SharedFiles.MaxRanges)]);
    }

    /// <summary>Encodes the first ranges, within <paramref name="maxBytes"/>; null if not even one fits.</summary>
    public static V1.SharedFiles? Map(SharedFiles? shared, int maxBytes)
    {
        if (shared is null) return null;
        for (var count = shared.Ranges.Length; count > 0; count /= 2)
        {
            var body = new V1.SharedFiles { Family = ByteString.CopyFrom(shared.Family.ToArray()) };
            body.Models.AddRange(shared.Ranges.Take(count).GroupBy(range => range.Other).Select(Map));
            if (body.CalculateSize() <= maxBytes) return body;
        }
        return null;
    }

    private static V1.SharedRanges Map(IGrouping<Hash256, SharedRange> ranges)
    {
        var body = new V1.SharedRanges { Model = ByteString.CopyFrom(ranges.Key.ToArray()) };
        foreach (var range in ranges)
            body.Ranges.AddRange([(ulong)range.Offset, (ulong)range.OtherOffset, (ulong)range.Bytes]);
        return body;
    }
}
