using System.Diagnostics;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

public sealed class VolumeIsolationTests : EngineContract<LibtorrentTestFactory>
{
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task HungVolume_IsReported_AndOthersUploadAndDownload()
    {
        await using var node = new EngineProbe(
            await LibtorrentEngine.CreateAsync(LibtorrentTestFactory.Options with { DiskThreads = 1 }));
        var hung = TestTorrent.Create(seed: 21, "hung", 1 << 15, ("a", 1 << 20), ("b", 1));
        hung.WriteTo(Folder.Make("hung"));
        var spec = new TorrentSpec { Metainfo = hung.Metainfo, SaveFolder = Folder.Make("hung") };
        await node.AddAndCheckAsync(spec with { ReadOnly = true, Volume = 1 });
        await node.Engine.FlushAsync(hung.Key, default);
        // Opening a pipe for reading blocks until it has a writer.
        var pipe = hung.GetPath(spec.SaveFolder, "a");
        File.Delete(pipe);
        using (var mkfifo = Process.Start("mkfifo", [pipe])) await mkfifo.WaitForExitAsync();
        var reader = await StartAsync();
        try
        {
            await reader.AddAndCheckAsync(spec with { SaveFolder = Folder.Make("reader") });
            await reader.Engine.ConnectPeerAsync(hung.Key, node.Address, default);
            await Eventually.True(
                () => node.Engine.GetStalledVolumes(TimeSpan.FromSeconds(1)) is [1], _timeout, () => "no stall");

            await node.AddAndCheckAsync(Spec("healthy") with { Volume = 2 });
            await node.Engine.ConnectPeerAsync(Torrent.Key, (await StartSeederAsync()).Address, default);
            await node.WaitForPiecesAsync(Torrent.Key, Torrent.Pieces);
            await node.Engine.FlushAsync(Torrent.Key, default).WaitAsync(_timeout);
            await reader.AddAndCheckAsync(Spec("reader"));
            await reader.Engine.ConnectPeerAsync(Torrent.Key, node.Address, default);
            await reader.WaitForPiecesAsync(Torrent.Key, Torrent.Pieces);
        }
        finally
        {
            using var writer = File.OpenHandle(pipe, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            File.Delete(pipe);
        }
        await Eventually.True(() => node.Engine.GetStalledVolumes(TimeSpan.Zero) is [], _timeout, () => "stalled");
    }
}
