using System.Buffers.Binary;

namespace WeightSwarm.Core.Common.Values;

/// <summary>
/// The deterministic pseudo-random generator used throughout the <c>WeightSwarm.Core</c> library: the same seed gives
/// the same run. See Steele, Lea, Flood: Fast splittable pseudorandom number generators, OOPSLA 2014.
/// </summary>
public sealed class SplitMix64(ulong seed)
{
    private ulong _state = seed;

    /// <summary>Returns the next 64 bits.</summary>
    public ulong Next()
    {
        _state += 0x9E3779B97F4A7C15UL;
        return Mix(_state);
    }

    /// <summary>
    /// Returns a number in [0, <paramref name="bound"/>), where the bound is at least 1. The bias is below 2^-32 for
    /// bounds below 2^32.
    /// </summary>
    public long NextBelow(long bound)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bound, 1);
        return (long)Math.BigMul(Next(), (ulong)bound, out _);
    }

    /// <summary>Creates an independent generator seeded from this one.</summary>
    public SplitMix64 Split() => new(Next());

    /// <summary>Applies the finaliser, a bijection on 64 bits that scrambles its input.</summary>
    public static ulong Mix(ulong z)
    {
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9UL;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EBUL;
        return z ^ (z >> 31);
    }

    /// <summary>Mixes an id into a digest, one 8-byte big-endian word at a time.</summary>
    public static ulong Absorb(ulong state, Hash256 id)
    {
        Span<byte> bytes = stackalloc byte[Hash256.Size];
        id.CopyTo(bytes);
        for (var i = 0; i < Hash256.Size; i += sizeof(ulong))
            state = Mix((state + 0x9E37_79B9_7F4A_7C15) ^ BinaryPrimitives.ReadUInt64BigEndian(bytes[i..]));
        return state;
    }
}
