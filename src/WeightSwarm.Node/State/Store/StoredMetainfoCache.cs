using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>Thrown when a stored .torrent file cannot be read. The model's data may still be intact.</summary>
public sealed class PieceHashesUnavailableException(string message, Exception? inner) : IOException(message, inner);

/// <summary>
/// Loads piece hashes from stored .torrent files on demand, because keeping them all in memory would take 50 MB per
/// terabyte of models. A model's <see cref="Metainfo"/> has only its file list and uses this LRU cache. Thread-safe.
/// </summary>
internal sealed class StoredMetainfoCache(ContentAddressedStore store)
{
    private const long MaxCachedBytes = 8 << 20;
    // Kept whatever their size, so that a few readers of large models do not evict each other on every piece.
    private const int MinCached = 4;
    // Hashing a .torrent with fewer pieces is as quick as reading its cached info-hashes.
    private const int MinPiecesForInfoHashFile = 1024;

    // Most recently used first.
    private readonly List<(Hash256 Hash, Metainfo Metainfo, int Bytes)> _cached = [];
    // Whether a file has passed or failed full validation. Content never changes, so each is validated once.
    private readonly ConcurrentDictionary<Hash256, bool> _isValid = [];
    private readonly ConcurrentDictionary<Hash256, bool> _failed = [];

    /// <summary>
    /// Returns a copy of a validated metainfo that loads its piece hashes from disk on demand. Returns the original if
    /// no .torrent file is stored under the SHA-256 <paramref name="hash"/>.
    /// </summary>
    public Metainfo Detach(Metainfo metainfo, Hash256 hash)
    {
        if (!metainfo.HasHashes || store.GetSize(hash) is null) return metainfo;
        _isValid[hash] = true;
        return Detach(metainfo, hash, InfoHashCacheFile.TryRead(store.GetInfoHashPath(hash), hash));
    }

    /// <summary>
    /// Reads a stored .torrent's file list, leaving the slow check of its piece layers until they are first used.
    /// Returns null if the file is missing or invalid.
    /// </summary>
    public Metainfo? ReadDetached(Hash256 hash)
    {
        if (!_isValid.GetValueOrDefault(hash, true)) return null;
        var known = InfoHashCacheFile.TryRead(store.GetInfoHashPath(hash), hash);
        return store.Use(
            hash, bytes => Metainfo.ParseTrusted(bytes, known).Metainfo is { } read ? Detach(read, hash, known) : null);
    }

    /// <summary>Reads a stored .torrent without parsing or caching it.</summary>
    /// <exception cref="PieceHashesUnavailableException">The file is missing, unreadable or corrupt.</exception>
    public byte[] ReadBytes(Hash256 hash)
    {
        var read = store.Read(hash);
        return read.Bytes ?? throw Fail(hash, read.Detail.Length > 0 ? read.Detail : "it is missing", read.Error);
    }

    /// <summary>Notes that a .torrent cannot be loaded, so that its model stops counting as a copy.</summary>
    public void ReportLost(Hash256 hash) => _failed[hash] = true;

    /// <summary>Returns and clears the hashes of unloadable .torrent files, whose models cannot be served.</summary>
    public List<Hash256> TakeFailed() =>
        _failed.IsEmpty ? [] : [.. _failed.Keys.Where(hash => _failed.TryRemove(hash, out _))];

    private Metainfo Detach(Metainfo metainfo, Hash256 hash, InfoHashes? cached)
    {
        var detached = metainfo.WithoutHashes(() => Load(hash));
        if (cached is null && detached.Pieces >= MinPiecesForInfoHashFile)
            InfoHashCacheFile.TryWrite(store.GetInfoHashPath(hash), hash, detached);
        return detached;
    }

    /// <exception cref="PieceHashesUnavailableException">The file is missing, unreadable or invalid.</exception>
    private Metainfo Load(Hash256 hash)
    {
        if (Find(hash) is { } cached) return cached;
        var bytes = ReadBytes(hash);
        var parsed = _isValid.GetValueOrDefault(hash) ? Metainfo.ParseTrusted(bytes) : Metainfo.Parse(bytes);
        _isValid[hash] = parsed.Metainfo is not null;
        var metainfo = parsed.Metainfo ?? throw Fail(hash, parsed.Reason, error: null);
        lock (_cached)
        {
            _cached.RemoveAll(each => each.Hash == hash);
            _cached.Insert(0, (hash, metainfo, bytes.Length));
            while (_cached.Count > MinCached && _cached.Sum(each => (long)each.Bytes) > MaxCachedBytes)
                _cached.RemoveAt(_cached.Count - 1);
        }
        return metainfo;
    }

    private Metainfo? Find(Hash256 hash)
    {
        lock (_cached)
        {
            var index = _cached.FindIndex(each => each.Hash == hash);
            if (index < 0) return null;
            var found = _cached[index];
            _cached.RemoveAt(index);
            _cached.Insert(0, found);
            return found.Metainfo;
        }
    }

    private PieceHashesUnavailableException Fail(Hash256 hash, string reason, Exception? error)
    {
        if (error is null || Disk.Classify(error) != DiskError.TooManyOpenFiles) ReportLost(hash);
        return new PieceHashesUnavailableException($"the stored .torrent {hash} cannot be used: {reason}", error);
    }
}
