using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Marks a folder as hung while the torrent engine's reads and writes there make no progress. Probing alone misses a
/// hung local disk, because the kernel answers from its caches.
/// </summary>
internal sealed class StalledDiskMonitor(TorrentEngineHost host, ReplicaTable table, ReplicaWorkQueue queue)
{
    // Closing a file on a network share can take this long, because it writes out the cached data.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private readonly Dictionary<(ulong Volume, Disk Disk), TaskCompletionSource> _stalled = [];
    private IReadOnlyList<ulong> _suspected = [];
    private int _changes;

    /// <summary>Call about once a second, and not on the replica loop, which may be waiting for the engine.</summary>
    public void Update()
    {
        var current = host.Engine.GetStalledVolumes(_timeout);
        foreach (var (key, ended) in _stalled.Where(each => !current.Contains(each.Key.Volume)).ToList())
        {
            _stalled.Remove(key);
            ended.SetResult();
        }
        // Every busy volume looks stalled for a moment after the process has been suspended.
        foreach (var volume in current.Intersect(_suspected))
            foreach (var (_, folder) in table.FindFolders((_, each) => each.EngineVolume == volume))
                if (folder.Disk is var disk && !_stalled.ContainsKey((volume, disk)))
                    disk.ReportHang((_stalled[(volume, disk)] = new()).Task);
        _suspected = current;
        // Donated folders are probed every second, but the user's own only once a minute.
        if (Interlocked.Exchange(ref _changes, Disk.Changes) != _changes) queue.SignalInPlace();
    }
}
