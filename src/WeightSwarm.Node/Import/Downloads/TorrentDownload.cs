using System.Net;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Fetches torrents that others have published, with an engine of its own for each, so that what the daemon's engine
/// serves is never touched.
/// </summary>
internal sealed class TorrentDownload(
    IEngineFactory engines, Bandwidth bandwidth, DaemonOptions options, Clock clock)
{
    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(500), _errorWait = TimeSpan.FromSeconds(3),
        _patience = TimeSpan.FromMinutes(2);

    /// <summary>Finds out what a magnet link or a .torrent is; nothing of its files is fetched.</summary>
    /// <exception cref="ControlException">It is no torrent, or no peer tells what is in it.</exception>
    internal async Task<TorrentPlan> LookAsync(TorrentOrder order, CancellationToken cancellation)
    {
        if (order.Magnet.Length == 0) return TorrentPlan.Of(order, order.Metainfo, [], [], options);
        var link = MagnetLink.Parse(order.Magnet) ?? throw ControlException.Usage(
            "bad-magnet", $"'{order.Magnet}' names no torrent: a magnet link has xt=urn:btih:… or xt=urn:btmh:…");
        TorrentPlan.Check(order, called: "");
        if (options.StaysOnLoopback) link = link with { Trackers = [.. link.Trackers.Where(TorrentPlan.IsNear)] };
        var peers = TorrentPlan.Allowed(link.Peers, options).ToList();
        var found = await MagnetLookup.FindAsync(OwnOptions(), link.ToString(), peers, _patience, cancellation)
            ?? throw new ControlException(
                ControlExit.Incomplete, "no-peer",
                $"no peer told within {_patience.TotalMinutes:0} minutes what is in {link.Hashes[0]}: try again later, "
                    + "or give the .torrent file");
        return TorrentPlan.Of(order, found, link.Trackers, peers, options);
    }

    /// <summary>
    /// Returns once every piece is in its file, and on the disk for good. What is here already counts.
    /// </summary>
    /// <param name="torrent">What, and from whom.</param>
    /// <param name="folder">Where the torrent's own folder, or its only file, comes to lie.</param>
    /// <param name="progress">Is told how far it is.</param>
    /// <param name="mayGoOn">Throws where it may not.</param>
    /// <param name="cancellation">Ends the call; what is here stays.</param>
    /// <exception cref="IOException">The disk refuses.</exception>
    internal async Task RunAsync(
        TorrentList torrent, string folder, JobProgress progress, Action mayGoOn, CancellationToken cancellation)
    {
        try
        {
            await FetchAsync(torrent, folder, progress, mayGoOn, cancellation);
        }
        catch (TorrentEngineException e)
        {
            throw new IOException($"the torrent cannot be fetched into '{folder}': {e.Message}", e);
        }
        await Task.Run(
            () =>
            {
                foreach (var file in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
                    Durable.FlushFile(file);
            },
            cancellation);
    }

    private async Task FetchAsync(
        TorrentList torrent, string folder, JobProgress progress, Action mayGoOn, CancellationToken cancellation)
    {
        await using var engine = await Task.Run(() => engines.Create(OwnOptions()), cancellation);
        using var membership = await bandwidth.JoinAsync(engine, cancellation);
        var failed = FailureAsync(engine);
        var key = await engine.AddAsync(
            new TorrentSpec { Metainfo = torrent.Metainfo, SaveFolder = folder, Trackers = torrent.Trackers },
            cancellation);
        while (true)
        {
            mayGoOn();
            if (failed.IsCompleted) throw await failed;
            var status = await engine.GetStatusAsync(key, cancellation)
                ?? throw new IOException($"the torrent in '{folder}' is gone from its engine");
            progress.Set(
                status.State == TorrentState.Checking ? "checking" : "downloading", status.TotalWantedDoneBytes,
                status.TotalWantedBytes);
            if (status.State is TorrentState.Finished or TorrentState.Seeding) break;
            if (status.State == TorrentState.Error)
            {
                // The state may be seen before the event that says which file it was, and whether its disk was full.
                await Task.WhenAny(failed, Task.Delay(_errorWait, clock.Time, cancellation));
                throw failed.IsCompleted ? await failed : new IOException(status.Error);
            }
            if (status is { State: TorrentState.Downloading, Peers: 0 }) progress.Wait("no peer has answered");
            foreach (var peer in torrent.Peers)
                await engine.ConnectPeerAsync(key, IPEndPoint.Parse(peer), cancellation);
            await Task.Delay(_poll, clock.Time, cancellation);
        }
        await engine.FlushAsync(key, cancellation);
        await engine.RemoveAsync(key, cancellation);
    }

    /// <summary>On loopback nothing leaves the machine, whatever addresses a tracker names.</summary>
    private TorrentEngineOptions OwnOptions() => EngineHost.OptionsFor(options, port: 0) with
    {
        // With more, libtorrent 2.0 may hash a piece before it is written. If the file's hashes come from another peer
        // just then, as they may after a magnet link, it calls a sound hybrid inconsistent and stops.
        DiskThreads = 1,
        Settings = options.StaysOnLoopback ? [$"outgoing_interfaces={options.BindAddress}"] : [],
    };

    /// <summary>What stops the torrent first; a fault of the disk as the system would tell it.</summary>
    private static async Task<IOException> FailureAsync(ITorrentEngine engine)
    {
        await foreach (var happened in engine.ReadEventsAsync(CancellationToken.None))
            if (happened is TorrentFileError error)
                return new IOException(
                    error.File.Length > 0 ? $"'{error.File}' cannot be written: {error.Message}"
                        : $"the torrent has stopped: {error.Message}. Add it again, or look for another one",
                    error.NoSpace ? DiskFaults.NoSpace : 0);
        return new IOException("the torrent engine has ended");
    }
}
