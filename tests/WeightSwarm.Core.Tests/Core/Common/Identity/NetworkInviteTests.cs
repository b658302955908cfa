using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Tests.Core.Common.Identity;

public sealed class NetworkInviteTests
{
    private static NetworkInvite Sample { get; } = new(
        new NetworkId(Hash256.Compute("network"u8)),
        [new IPEndPoint(IPAddress.Parse("203.0.113.7"), 7000), new IPEndPoint(IPAddress.Parse("2001:db8::1"), 65535)]);

    [Fact]
    public void Parse_AfterToString_RoundTrips()
    {
        var invite = NetworkInvite.Parse($"  {Sample}\n", out var problem);
        Assert.Equal("", problem);
        Assert.Equal(Sample.Network, invite!.Network);
        Assert.Equal(Sample.Addresses.ToArray(), invite.Addresses.ToArray());
    }

    [Theory]
    [InlineData(" https://a.org/ ", "https://a.org/")]
    [InlineData("Link to share: https://a.org/#key=abc", "https://a.org/#key=abc")]
    [InlineData("sudo weightswarm setup --invite 'https://a.org/#key=abc'", "https://a.org/#key=abc")]
    [InlineData("Get it at https://b.org/, and join us (HTTP://a.org/#key=abc).", "HTTP://a.org/#key=abc")]
    [InlineData("Get it at https://b.org/, and join with wsw1typo", null)]
    [InlineData("https://a.org/#key=abc or {0}", null)]
    [InlineData("", null)]
    public void FindSiteLink_TakesAUrlWithAKeyOrAlone_UnlessThereIsAnInvite(string text, string? link) =>
        Assert.Equal(link, NetworkInvite.FindSiteLink(text.Replace("{0}", $"{Sample}", StringComparison.Ordinal)));

    [Fact]
    public void Parse_UpperCase_GivesSameInvite() =>
        Assert.Equal(Sample.Network, NetworkInvite.Parse(Sample.ToString().ToUpperInvariant(), out _)!.Network);

    [Theory]
    [InlineData("weightswarm network join {0}")]
    [InlineData("\"{0}\"")]
    [InlineData("“{0}”.")]
    [InlineData("<{0}>")]
    [InlineData("```\n{0}\n```")]
    [InlineData("Join with wsw1 and what follows: '{0}', and tell me whether it works!")]
    public void Parse_PastedWithSurroundingText_FindsInvite(string around)
    {
        var text = Sample.ToString();
        string[] forms =
        [
            text, text[..60] + "\n" + text[60..], text[..30] + "=\r\n> " + text[30..90] + " \n> " + text[90..],
        ];
        foreach (var form in forms)
            Assert.Equal(
                text, NetworkInvite.Parse(around.Replace("{0}", form, StringComparison.Ordinal), out _)?.ToString());
    }

    [Fact]
    public void Parse_WithoutAddresses_Works() =>
        Assert.Empty(NetworkInvite.Parse((Sample with { Addresses = [] }).ToString(), out _)!.Addresses);

    [Fact]
    public void ToString_WithMoreThanEightAddresses_KeepsEight()
    {
        var many = Enumerable.Range(1, 9).Select(i => new IPEndPoint(IPAddress.Loopback, i));
        Assert.Equal(
            8, NetworkInvite.Parse((Sample with { Addresses = [.. many] }).ToString(), out _)!.Addresses.Length);
    }

    [Fact]
    public void Parse_AnySingleTypo_FailsWithReason()
    {
        var text = Sample.ToString();
        for (var at = 0; at < text.Length; at++)
        {
            var typo = text[..at] + (text[at] == 'a' ? 'b' : 'a') + text[(at + 1)..];
            Assert.Null(NetworkInvite.Parse(typo, out var problem));
            Assert.NotEqual("", problem);
        }
    }

    [Fact]
    public void Parse_Truncated_FailsWithReason()
    {
        var text = Sample.ToString();
        for (var length = 0; length < text.Length; length++)
        {
            Assert.Null(NetworkInvite.Parse(text[..length], out var problem));
            Assert.NotEqual("", problem);
        }
    }

    [Fact]
    public void Parse_InvalidAddressWithValidChecksum_Fails()
    {
        byte[] body = [.. new byte[32], 1, 5, 1, 2, 3, 4, 5, 0, 80];
        var text = "wsw1" + Base32.Encode([.. body, .. Hash256.Compute(body).ToArray()[..4]]);
        Assert.Null(NetworkInvite.Parse(text, out var problem));
        Assert.Contains("address", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Parse_VeryLongText_Fails() =>
        Assert.Null(NetworkInvite.Parse("wsw1" + new string('a', 100_000), out _));
}
