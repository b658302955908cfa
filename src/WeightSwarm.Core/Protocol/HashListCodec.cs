using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol;

/// <summary>Converts a list of hashes to and from its wire form, in which they are concatenated.</summary>
internal static class HashListCodec
{
    public static byte[] Write(ReadOnlySpan<Hash256> hashes)
    {
        var bytes = new byte[hashes.Length * Hash256.Size];
        for (var i = 0; i < hashes.Length; i++) hashes[i].CopyTo(bytes.AsSpan(i * Hash256.Size));
        return bytes;
    }

    /// <summary>Reads the hashes, ignoring an incomplete one at the end.</summary>
    public static Hash256[] Read(ReadOnlySpan<byte> bytes)
    {
        var hashes = new Hash256[bytes.Length / Hash256.Size];
        for (var i = 0; i < hashes.Length; i++) hashes[i] = new Hash256(bytes.Slice(i * Hash256.Size, Hash256.Size));
        return hashes;
    }
}
