using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add.Hashing;

/// <summary>
/// Records the hashes of finished files so that an interrupted <c>add</c> can resume. Hashes from an earlier run are
/// reused only if the file's metadata is unchanged. Entries for small files are batched, because every write waits for
/// the disk.
/// </summary>
internal sealed class FileHashJournal(ImportHashCache store, ImportHashCacheKey key)
{
    private const long MaxPendingBytes = 256L << 20;
    private static readonly TimeSpan _maxDelay = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, CachedFileHashes> _saved =
        store.Load(key).ToDictionary(file => file.Path, StringComparer.Ordinal);
    private readonly List<CachedFileHashes> _pending = [];
    private long _pendingBytes;
    private long _lastWrite = Environment.TickCount64;

    /// <summary>
    /// Returns hashes for the file's new path or times. The caller knows that its bytes are the same.
    /// </summary>
    public static CachedFileHashes Restamp(CachedFileHashes hashes, string path, FileChangeStamp stamp) =>
        hashes with { Path = path, ModifiedNs = stamp.ModifiedNs, ChangedNs = stamp.ChangedNs, Inode = stamp.Inode };

    /// <summary>Returns a file's saved hashes, or null if there are none or the file has changed.</summary>
    public CachedFileHashes? Find(ScannedFile file)
    {
        if (!_saved.TryGetValue(file.FullPath, out var saved)) return null;
        var stamp = (saved.Bytes, saved.ModifiedNs, saved.ChangedNs, saved.Inode);
        return stamp == (file.Bytes, file.Stamp.ModifiedNs, file.Stamp.ChangedNs, file.Stamp.Inode) ? saved : null;
    }

    /// <summary>Records a finished file. Writes are batched for up to 30 seconds of work or 256 MiB.</summary>
    public void Record(CachedFileHashes file)
    {
        lock (_lock)
        {
            _pending.Add(file);
            _pendingBytes += file.Bytes;
            var isDue = Environment.TickCount64 - _lastWrite >= _maxDelay.TotalMilliseconds;
            if (isDue || _pendingBytes >= MaxPendingBytes) Flush();
        }
    }

    public void Flush()
    {
        lock (_lock)
        {
            if (_pending.Count > 0) store.Save(key, _pending);
            _pending.Clear();
            (_pendingBytes, _lastWrite) = (0, Environment.TickCount64);
        }
    }
}
