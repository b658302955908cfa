using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Platform.Runtime;

/// <summary>Parsing of HOST:PORT, which comes from users and from other nodes' records.</summary>
public sealed class HostAndPortTests
{
    [Theory]
    [InlineData("NAS.example.org:6890", "nas.example.org:6890")]
    [InlineData("45.1.1.1:1", "45.1.1.1:1")]
    [InlineData("[2a01:0::1]:65535", "[2a01::1]:65535")]
    public void Parse_NormalisesValidText(string text, string expected) =>
        Assert.Equal(expected, HostAndPort.Parse(text)?.ToString());

    [Theory]
    [InlineData("")]
    [InlineData(":6890")]
    [InlineData("nas:0")]
    [InlineData("nas:65536")]
    [InlineData("nas:+1")]
    [InlineData("2a01::1:6890")]
    [InlineData("[2a01::1]:1:2")]
    [InlineData("0.0.0.0:6890")]
    [InlineData("6890:6890")]
    [InlineData("45.1.1.256:6890")]
    [InlineData("https://nas:6890")]
    [InlineData("two words:6890")]
    [InlineData("two\nlines:6890")]
    public void Parse_RejectsInvalidText(string text) => Assert.Null(HostAndPort.Parse(text));
}
