using System.Text;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Simulation.Fuzz;

/// <summary>Mutates samples as corruption or an attacker might. Deterministic for a given random source.</summary>
internal sealed class Mutator(SplitMix64 random)
{
    private const int MaxBytes = 64 * 1024;

    /// <summary>Returns a random sample with one to four mutations.</summary>
    public byte[] Mutate(IReadOnlyList<byte[]> samples, IReadOnlyList<string> tokens)
    {
        List<byte> bytes = [.. Pick(samples)];
        for (var times = 1 + random.NextBelow(4); times > 0; times--)
            if (tokens.Count > 0 && NextBelow(2) == 0)
                bytes.InsertRange(NextBelow(bytes.Count + 1), Encoding.UTF8.GetBytes(tokens[NextBelow(tokens.Count)]));
            else Change(bytes, Pick(samples));
        if (bytes.Count > MaxBytes) bytes.RemoveRange(MaxBytes, bytes.Count - MaxBytes);
        return [.. bytes];
    }

    private byte[] Pick(IReadOnlyList<byte[]> samples) => samples[NextBelow(samples.Count)];

    private int NextBelow(int bound) => (int)random.NextBelow(Math.Max(1, bound));

    private void Change(List<byte> bytes, byte[] other)
    {
        var at = NextBelow(bytes.Count);
        var length = Math.Min(1 + NextBelow(40), bytes.Count - at);
        if (bytes.Count == 0)
        {
            bytes.Add((byte)random.Next());
            return;
        }
        switch (random.NextBelow(10))
        {
            case 0: bytes[at] ^= (byte)(1 << NextBelow(8)); break;
            case 1: bytes[at] = (byte)random.Next(); break;
            case 2: bytes.Insert(at, (byte)random.Next()); break;
            case 3: bytes.RemoveRange(at, length); break;
            case 4: bytes.RemoveRange(at, bytes.Count - at); break;
            case 5: bytes.InsertRange(at, bytes.GetRange(at, length)); break;
            case 6: Splice(bytes, at, other); break;
            case 7: Fill(bytes, at, (byte)(NextBelow(3) switch { 0 => 0xFF, 1 => 0, _ => 0x7F })); break;
            case 8: bytes.InsertRange(at, NextVarint()); break;
            default: bytes[at] = (byte)"0123456789:deil/.-"[NextBelow(18)]; break;
        }
    }

    private void Splice(List<byte> bytes, int at, byte[] other)
    {
        var from = NextBelow(other.Length);
        var part = other.AsSpan(from, Math.Min(1 + NextBelow(60), other.Length - from));
        bytes.RemoveRange(at, Math.Min(part.Length, bytes.Count - at));
        bytes.InsertRange(at, part.ToArray());
    }

    private void Fill(List<byte> bytes, int at, byte value)
    {
        for (var i = at; i < Math.Min(at + (1 << NextBelow(5)), bytes.Count); i++) bytes[i] = value;
    }

    /// <summary>Returns a protobuf varint near a power of two, which produces huge lengths and tags.</summary>
    private byte[] NextVarint()
    {
        var value = (1UL << NextBelow(64)) + (ulong)random.NextBelow(3) - 1;
        List<byte> bytes = [];
        for (; value >= 0x80; value >>= 7) bytes.Add((byte)(value | 0x80));
        bytes.Add((byte)value);
        return [.. bytes];
    }
}
