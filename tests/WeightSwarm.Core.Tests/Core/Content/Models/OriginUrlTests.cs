using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class OriginUrlTests
{
    [Theory]
    [InlineData("https://hub.example/org/m/resolve/abc", "a.bin", "https://hub.example/org/m/resolve/abc/a.bin")]
    [InlineData("http://127.0.0.1:8080/", "a/b c.bin", "http://127.0.0.1:8080/a/b%20c.bin")]
    [InlineData("https://h.example/x/", "100%/#1?.txt", "https://h.example/x/100%25/%231%3F.txt")]
    [InlineData("https://h.example/x/", "ü/…", "https://h.example/x/%C3%BC/%E2%80%A6")]
    [InlineData("https://h.example/x/", "a..b/c+d&e", "https://h.example/x/a..b/c%2Bd%26e")]
    public void GetFileUrl_EscapesEachSegment(string origin, string path, string url) =>
        Assert.Equal(url, OriginUrl.Parse(origin, out _)!.GetFileUrl(path).AbsoluteUri);

    [Theory]
    [InlineData("https://hub.example/org/m/resolve/abc", "abc", "https://hub.example/org/m/resolve/")]
    [InlineData("https://hub.example/abc/", "abc", "https://hub.example/")]
    [InlineData("https://hub.example/a%20b/", "a b", "https://hub.example/")]
    [InlineData("https://hub.example/xabc/", "abc", null)]
    [InlineData("https://hub.example/abc/d/", "abc", null)]
    [InlineData("https://abc/", "abc", null)]
    public void GetWebSeedUrl_IsParentOfFolderNamedAfterTorrent(string origin, string name, string? url) =>
        Assert.Equal(url, OriginUrl.Parse(origin, out _)!.GetWebSeedUrl(name)?.AbsoluteUri);

    [Theory]
    [InlineData("/etc/", "the scheme file")]
    [InlineData("hub.example/m/", "not an absolute URL")]
    [InlineData("ftp://hub.example/", "the scheme ftp")]
    [InlineData("file:///etc/", "the scheme file")]
    [InlineData("https://me:pass@hub.example/", "a user name or password")]
    [InlineData("https://hub.example/?a=1", "a query or a fragment")]
    [InlineData("https://hub.example/#a", "a query or a fragment")]
    [InlineData("https://hub.example/ü/", "must be escaped in a URL")]
    [InlineData("https://hub.example/\u001b[31m", "must be escaped in a URL")]
    public void Parse_InvalidOrigin_ReportsReason(string text, string expected)
    {
        Assert.Null(OriginUrl.Parse(text, out var error));
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    [Fact]
    public void Parse_TooLong_IsRejected()
    {
        var longest = "https://h.example/".PadRight(OriginUrl.MaxUrlLength - 1, 'a') + "/";
        Assert.NotNull(OriginUrl.Parse(longest, out _));
        Assert.Null(OriginUrl.Parse(longest[..^1] + "a/", out _));
    }

    [Fact]
    public void Server_IgnoresPathCaseAndDefaultPort() => Assert.Equal(
        OriginUrl.Parse("https://hub.example/a/", out _)!.Server,
        OriginUrl.Parse("https://HUB.example:443/", out _)!.Server);
}
