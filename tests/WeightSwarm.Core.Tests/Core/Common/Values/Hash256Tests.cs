using System.Text;
using FsCheck.Xunit;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Tests.Core.Common.Values;

public sealed class Hash256Tests
{
    /// <summary>FIPS 180-4 example: SHA-256 of "abc".</summary>
    private const string Abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

    [Fact]
    public void Compute_MatchesFipsExample()
    {
        var hash = Hash256.Compute(Encoding.ASCII.GetBytes("abc"));
        Assert.Equal(Abc, hash.ToString());
        Assert.True(Hash256.TryParseHex(Abc, out var parsed));
        Assert.Equal(hash, parsed);
        Assert.Equal(0xba7816bf8f01cfeaUL, hash.Prefix);
        Assert.Equal(hash, new Hash256(hash.ToArray()));
    }

    [Theory]
    [InlineData("")]
    [InlineData("ba")]
    [InlineData("zz7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad")]
    public void TryParseHex_InvalidText_ReturnsFalse(string text) => Assert.False(Hash256.TryParseHex(text, out _));

    [Fact]
    public void Constructor_WrongLength_ReportsLength() =>
        Assert.Contains("31", AssertRejected(31).Message, StringComparison.Ordinal);

    private static ArgumentException AssertRejected(int length) =>
        Assert.Throws<ArgumentException>(() => new Hash256(new byte[length]));

    [Property]
    public bool CompareTo_MatchesByteOrder(ulong first, ulong second, byte common)
    {
        var a = Hash256.Compute(BitConverter.GetBytes(first)).ToArray();
        var b = Hash256.Compute(BitConverter.GetBytes(second)).ToArray();
        // Share a prefix, so that later bytes are compared too.
        a.AsSpan(0, common % 33).CopyTo(b);
        var (x, y) = (new Hash256(a), new Hash256(b));
        return Math.Sign(x.CompareTo(y)) == Math.Sign(a.AsSpan().SequenceCompareTo(b)) &&
            x == y == a.AsSpan().SequenceEqual(b);
    }
}
