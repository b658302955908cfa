using System.Text.Json;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Downloads.Torrent;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Torrent;

namespace WeightSwarm.Tests.Import.Downloads;

/// <summary>A torrent is downloaded without --licence only if it has a model card that may name the licence.</summary>
public sealed class TorrentAddPlanTests
{
    [Theory]
    [InlineData("README.md")]
    [InlineData("readme.md")]
    public void Create_WithModelCard_NeedsNoLicence(string card) => Assert.Empty(CreatePlan(card).Licence);

    [Fact]
    public void Create_WithCardOnlyInASubfolder_NeedsLicence() =>
        Assert.Equal("no-licence", Assert.Throws<CommandException>(() => CreatePlan("notes/README.md")).Code.ToName());

    [Fact]
    public void DownloadSavedByVersion07_Opens()
    {
        const string Saved = """
            {"Metainfo":"ZGU=","Trackers":[],"Peers":["192.0.2.1:5","[2001:db8::1]:6"],"Catalogued":null,"Found":null}
            """;

        var download = JsonSerializer.Deserialize(Saved, DownloadJobJsonContext.Default.SavedTorrentDownload)!;

        Assert.Equal([5, 6], download.Peers.Select(peer => HostAndPort.Parse(peer)!.Port));
        Assert.Null(download.WebSeeds);
    }

    private static TorrentAddPlan CreatePlan(string document)
    {
        var metainfo = TestTorrent.Create(seed: 1, "model", 16_384, (document, 100), ("weights.bin", 40_000)).Metainfo;
        return TorrentAddPlan.Create(
            new() { Name = "org/m" }, metainfo, link: null, new DaemonOptions { StateFolder = "/nowhere" });
    }
}
