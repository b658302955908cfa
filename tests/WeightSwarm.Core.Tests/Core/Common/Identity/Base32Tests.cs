using System.Text;
using FsCheck.Xunit;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Tests.Core.Common.Identity;

public sealed class Base32Tests
{
    /// <summary>RFC 4648 section 10, lower case, without padding.</summary>
    [Theory]
    [InlineData("", "")]
    [InlineData("f", "my")]
    [InlineData("fo", "mzxq")]
    [InlineData("foo", "mzxw6")]
    [InlineData("foob", "mzxw6yq")]
    [InlineData("fooba", "mzxw6ytb")]
    [InlineData("foobar", "mzxw6ytboi")]
    public void Encode_MatchesRfcVectors(string text, string encoded)
    {
        var bytes = Encoding.ASCII.GetBytes(text);
        Assert.Equal(encoded, Base32.Encode(bytes));
        Assert.True(Base32.TryDecode(encoded, out var decoded));
        Assert.Equal(bytes, decoded);
        Assert.True(Base32.TryDecode(encoded.ToUpperInvariant(), out decoded));
        Assert.Equal(bytes, decoded);
    }

    [Theory]
    [InlineData("m")]
    [InlineData("mzx")]
    [InlineData("mz")]
    [InlineData("m1")]
    [InlineData("my======")]
    [InlineData("mé")]
    public void TryDecode_InvalidEncoding_ReturnsFalse(string text) => Assert.False(Base32.TryDecode(text, out _));

    [Property]
    public bool TryDecode_AfterEncode_RoundTrips(byte[] bytes) =>
        Base32.TryDecode(Base32.Encode(bytes), out var decoded) && decoded.AsSpan().SequenceEqual(bytes);
}
