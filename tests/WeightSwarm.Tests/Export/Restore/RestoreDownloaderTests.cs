using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.Storage.Scrub;
using WeightSwarm.Tests.Support;
using WeightSwarm.Tests.Torrent;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Export.Restore;

/// <summary>Uses real torrent engines, because their peer bans are under test.</summary>
public sealed class RestoreDownloaderTests : EngineContract<LibtorrentTestFactory>
{
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(1);

    private readonly ModelContent _content = ScrubbedModel.CreateHeld("/").Content;

    [Fact]
    [Trait("takes", "medium")]
    public async Task Restore_OnlyHolderRepairsCorruptPiece_Completes()
    {
        var held = Path.Combine(Folder.Make("holder"), _content.Metainfo.Name);
        ScrubbedModel.Write(held);
        var holder = await StartAsync();
        await holder.AddAndCheckAsync(new TorrentSpec
        {
            Metainfo = _content.Metainfo.ToEngineBytes(),
            SaveFolder = Folder.Make("holder"),
            ReadOnly = true,
        });
        var original = ScrubbedModel.Files[0].Content[0];
        WriteFirstByte(held, (byte)~original);
        // As if behind NAT: a holder that could connect back would bypass its ban.
        await using var sources = await TestFetch.StartAsync(
            LibtorrentTestFactory.Options with { Settings = ["enable_incoming_tcp=0"] }, holder.Address);
        using var staging = RestoreStagingFolder.Open(_content.Entry, Folder.Make("target"));
        var fetch = new RestoreDownloader(
            sources, RestoreFileSelection.Create(_content, []).ToTorrent(), staging, new Clock(TimeProvider.System),
            _ => { });

        var running = fetch.DownloadAsync(_timeout, default);
        await Eventually.True(() => fetch.ReceivedCorruptPiece, _timeout, () => "no corrupt piece arrived");
        WriteFirstByte(held, original);

        Assert.True(await running);
        Assert.False(fetch.ReceivedCorruptPiece, "the restore finished without lifting a ban");
        Assert.All(ScrubbedModel.Files, file => Assert.Equal(
            file.Content, File.ReadAllBytes(Path.Combine(staging.Files, _content.Metainfo.Name, file.Path))));
    }

    [Fact]
    public async Task Files_AreHashedAsTheyArrive()
    {
        ScrubbedModel.Write(Path.Combine(Folder.Make("holder"), _content.Metainfo.Name));
        var holder = await StartAsync();
        await holder.AddAndCheckAsync(new TorrentSpec
        {
            Metainfo = _content.Metainfo.ToEngineBytes(),
            SaveFolder = Folder.Make("holder"),
            ReadOnly = true,
        });
        await using var sources = await TestFetch.StartAsync(LibtorrentTestFactory.Options, holder.Address);
        using var staging = RestoreStagingFolder.Open(_content.Entry, Folder.Make("target"));
        var fetch = new RestoreDownloader(
            sources, RestoreFileSelection.Create(_content, []).ToTorrent(), staging, new Clock(TimeProvider.System),
            _ => { });

        Assert.True(await fetch.DownloadAsync(_timeout, default));

        Assert.Contains(_content.Manifest.Files[0], staging.HashedFiles);
    }

    private static void WriteFirstByte(string folder, byte value)
    {
        using var file = SharedFile.OpenWrite(Path.Combine(folder, ScrubbedModel.Files[0].Path));
        file.WriteByte(value);
    }
}
