using System.Buffers.Binary;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// A 64-bit hash of a name in a file header, to detect duplicates without storing a million tensor names. A collision
/// is reported as a duplicate; it takes about 2^32 names, or an attacker, who would harm only their own file.
/// </summary>
internal static class HeaderFieldNameHasher
{
    public static ulong Compute(ReadOnlySpan<byte> name)
    {
        var hash = SplitMix64.Mix((ulong)name.Length + 0x9E3779B97F4A7C15UL);
        for (; name.Length >= 8; name = name[8..])
            hash = SplitMix64.Mix(hash ^ BinaryPrimitives.ReadUInt64LittleEndian(name));
        ulong rest = 0;
        foreach (var octet in name) rest = (rest << 8) | octet;
        return SplitMix64.Mix(hash ^ rest) + hash;
    }
}
