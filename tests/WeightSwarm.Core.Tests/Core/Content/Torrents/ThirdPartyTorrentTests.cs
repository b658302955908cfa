using System.Text;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Tests.Core.Content.Torrents;

/// <summary>Parsing of untrusted third-party torrents and magnet links.</summary>
public class ThirdPartyTorrentTests
{
    private const string Sha1 = "0123456789abcdef0123456789abcdef01234567";

    [Theory]
    [InlineData("d4:infod5:filesld6:lengthi1e4:pathl2:..1:aeee4:name1:mee")]
    [InlineData("d4:infod5:filesld6:lengthi1e4:pathl4:../aeee4:name1:mee")]
    [InlineData("d4:infod5:filesld6:lengthi1e4:pathl0:1:aeee4:name1:mee")]
    [InlineData("d4:infod5:filesld6:lengthi1e4:pathleee4:name1:mee")]
    [InlineData("d4:infod5:filesld6:lengthi1e4:pathl1:aeee4:name2:..ee")]
    [InlineData("d4:infod6:lengthi1e4:name4:/etcee")]
    [InlineData("d4:infod5:filesld6:lengthi1e4:pathl1:ae10:path.utf-8l2:..eee4:name1:mee")]
    [InlineData("d4:infod9:file treed2:..d1:ad0:d6:lengthi1eeeee4:name1:mee")]
    [InlineData("d4:infod9:file treed1:ad0:d6:lengthi1eeee5:filesld6:lengthi1e4:pathl2:..eee4:name1:mee")]
    public void File_OutsideItsFolder_IsRejected(string torrent)
    {
        Assert.Null(ThirdPartyTorrent.Parse(Encoding.UTF8.GetBytes(torrent), out var reason));
        Assert.Contains("outside its folder", reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("de")]
    [InlineData("d4:infodee")]
    [InlineData("d4:infod5:filesle4:name1:mee")]
    [InlineData("d4:infod5:filesld4:pathl1:aeee4:name1:mee")]
    public void NonTorrent_IsRejected(string torrent)
    {
        Assert.Null(ThirdPartyTorrent.Parse(Encoding.UTF8.GetBytes(torrent), out var reason));
        Assert.NotEmpty(reason);
    }

    [Fact]
    public void Files_OfEitherVersion_AreListedWithoutPadding()
    {
        const string First = "d8:announce3:u:/4:infod5:filesld6:lengthi3e4:pathl1:a1:beed4:attr1:p6:lengthi9e4:pathl1:p"
            + "eee4:name1:mee";
        const string Second = "d4:infod9:file treed1:ad1:bd0:d6:lengthi3eeeee4:name1:mee";
        foreach (var text in new[] { First, Second })
        {
            var torrent = ThirdPartyTorrent.Parse(Encoding.UTF8.GetBytes(text), out _)!;
            Assert.Equal(new ThirdPartyTorrentFile("a/b", 3), Assert.Single(torrent.Files));
            Assert.Equal("m", torrent.Name);
            Assert.Equal(text == First ? "u:/" : "", string.Join(' ', torrent.Trackers));
        }
    }

    [Fact]
    public void MagnetLink_KeepsHashesAndTrackers_AndParsesPeers()
    {
        var link = MagnetLink.Parse(
            $"magnet:?xt=urn:btih:{Sha1}&xt=urn:sha1:x&dn=m&tr.1=http%3A%2F%2Fa%2F&x.pe=127.0.0.1:5&x.pe=host:6&ws=u")!;
        Assert.Equal($"magnet:?xt=urn:btih:{Sha1}&tr=http%3A%2F%2Fa%2F", link.ToString());
        Assert.Equal("127.0.0.1:5 host:6", string.Join(' ', link.Peers));
        Assert.Equal("u", Assert.Single(link.WebSeeds));
    }

    [Theory]
    [InlineData("magnet:")]
    [InlineData("magnet:?dn=m")]
    [InlineData("magnet:?xt=urn:btih:0123")]
    [InlineData("magnet:?xt=urn:btmh:1220" + Sha1)]
    public void MagnetLink_WithoutValidInfoHash_IsNull(string text) => Assert.Null(MagnetLink.Parse(text));
}
