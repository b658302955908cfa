using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Downloads;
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

    private static TorrentAddPlan CreatePlan(string document)
    {
        var metainfo = TestTorrent.Create(seed: 1, "model", 16_384, (document, 100), ("weights.bin", 40_000)).Metainfo;
        return TorrentAddPlan.Create(
            new() { Name = "org/m" }, metainfo, [], [],
            new DaemonOptions { StateFolder = "/nowhere" });
    }
}
