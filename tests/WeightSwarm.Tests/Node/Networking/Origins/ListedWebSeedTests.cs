using System.Text;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Tests.Node.Networking.Origins;

public sealed class ListedWebSeedTests
{
    private const string Single = "d6:lengthi1e4:name3:m ne",
        SingleV2 = "d9:file treed3:m nd0:d6:lengthi1eeee4:name3:m ne",
        Folder = "d5:filesld6:lengthi1e4:pathl1:aeee4:name3:m ne",
        FolderV2 = "d9:file treed1:ad0:d6:lengthi1eeee4:name3:m ne";

    [Theory]
    [InlineData(Single, "http://h/d/", "http://h/d/m%20n")]
    [InlineData(SingleV2, "http://h/d/", "http://h/d/m%20n")]
    [InlineData(Single, "https://h/d/other file?x=1", "https://h/d/other%20file?x=1")]
    [InlineData(Folder, "http://h/d/", "http://h/d/m%20n/a")]
    [InlineData(Folder, "http://h/d", "http://h/d/m%20n/a")]
    [InlineData(FolderV2, "http://h/d/", "http://h/d/m%20n/a")]
    public void Url_LeadsToTheFile(string info, string url, string expected)
    {
        var torrent = Parse(info, url);

        var seed = Assert.Single(ListedWebSeed.ParseAll(torrent.WebSeeds, torrent, router: null!));

        Assert.Equal(expected, (seed.OnlyFile ?? seed.Url.GetFileUrl(torrent.Files[0].Path)).AbsoluteUri);
    }

    [Theory]
    [InlineData(Single, "")]
    [InlineData(Single, "ftp://h/m")]
    [InlineData(Single, "file:///m")]
    [InlineData(Single, "/m")]
    [InlineData(Single, "http://user:password@h/m")]
    [InlineData(Single, "http://[/m")]
    [InlineData(Folder, "http://h/d?x=1")]
    public void UnusableUrl_IsLeftOut(string info, string url)
    {
        var torrent = Parse(info, url);

        Assert.Empty(ListedWebSeed.ParseAll(torrent.WebSeeds, torrent, router: null!));
    }

    [Fact]
    public void LongList_IsCut() => Assert.Equal(
        ListedWebSeed.MaxServers,
        ListedWebSeed.ParseAll(Enumerable.Range(0, 1000).Select(n => $"http://h{n}/"), Parse(Folder, ""), null!).Count);

    private static ThirdPartyTorrent Parse(string info, string url) =>
        ThirdPartyTorrent.Parse(Encoding.ASCII.GetBytes($"d4:info{info}8:url-list{url.Length}:{url}e"), out _)!;
}
