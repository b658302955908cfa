using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Indexes the engine's torrents by key, for callers; by info-hash, for peers; and by the numeric tag that identifies
/// them in libtorrent alerts. Thread-safe.
/// </summary>
internal sealed class TorrentTable(NativeTorrentSession session, TorrentMemoryLimits limits)
{
    // Handshakes and the DHT carry only the first 20 bytes of a v2 info-hash.
    private const int InfoHashDigits = 40;

    private readonly ConcurrentDictionary<string, RegisteredTorrent> _byKey = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, RegisteredTorrent> _byInfoHash = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<ulong, LoadedTorrent> _byTag = new();
    private readonly ConcurrentDictionary<UInt128, string> _obfuscatedHashes = new();
    private readonly ConcurrentDictionary<RegisteredTorrent, bool> _retries = new();
    private readonly Lock _adding = new();
    private ulong _lastTag;
    private long _storedBytes;
    private int _storedCount;
    private bool _acceptsPeers;

    public EncryptionToggle Encryption { get; } = new(session.Apply);

    /// <summary>All torrents that libtorrent has, including those being removed.</summary>
    public IEnumerable<LoadedTorrent> Loaded => _byTag.Select(pair => pair.Value);

    /// <summary>The torrents that support on-demand loading, whether currently loaded or not.</summary>
    public IEnumerable<RegisteredTorrent> Stored =>
        _byKey.Select(pair => pair.Value).Where(torrent => torrent.Stored is not null);

    public int StoredCount => Volatile.Read(ref _storedCount);

    /// <summary>The estimated memory that the <see cref="Stored"/> torrents would use if all were loaded.</summary>
    public long StoredBytes => Interlocked.Read(ref _storedBytes);

    /// <summary>Returns the hashes by which peers name a torrent, in 40 hex digits each.</summary>
    public static IEnumerable<string> GetInfoHashes(OnDiskMetainfo torrent) =>
        new[] { torrent.Key[..InfoHashDigits], torrent.InfoHashV1 }.Distinct();

    /// <summary>Finds a torrent by key; null if it was removed or never added.</summary>
    public RegisteredTorrent? FindByKey(string key) => _byKey.GetValueOrDefault(key);

    /// <summary>Finds one of the <see cref="Stored"/> torrents by a hash from <see cref="GetInfoHashes"/>.</summary>
    public RegisteredTorrent? FindByInfoHash(string infoHash) => _byInfoHash.GetValueOrDefault(infoHash);

    /// <summary>Finds a torrent by the tag in a libtorrent alert; null if libtorrent no longer has it.</summary>
    public LoadedTorrent? FindByTag(ulong tag) => _byTag.GetValueOrDefault(tag);

    /// <summary>
    /// Returns the info-hash of the <see cref="Stored"/> torrent that an encrypted handshake names by these 20 bytes;
    /// null if there is none.
    /// </summary>
    public string? ResolveObfuscatedHash(ReadOnlySpan<byte> obfuscated) =>
        _obfuscatedHashes.GetValueOrDefault(BitConverter.ToUInt128(obfuscated));

    public RegisteredTorrent GetRequired(string key) =>
        FindByKey(key) ?? throw new TorrentEngineException($"Torrent {key} is unknown; add it first.");

    /// <summary>
    /// Removes a torrent from lookups by key and info-hash, and returns it; null if it is unknown. It can still be
    /// found by tag, so that its remaining libtorrent alerts can be handled.
    /// </summary>
    public RegisteredTorrent? RemoveByKey(string key)
    {
        if (!_byKey.TryRemove(key, out var torrent)) return null;
        if (torrent.Stored is not { } stored) return torrent;
        foreach (var infoHash in GetInfoHashes(stored))
            if (_byInfoHash.TryRemove(KeyValuePair.Create(infoHash, torrent)))
                _obfuscatedHashes.TryRemove(Obfuscate(infoHash), out _);
        Interlocked.Add(ref _storedBytes, -torrent.Bytes);
        Interlocked.Decrement(ref _storedCount);
        return torrent;
    }

    /// <summary>Drops a torrent that libtorrent has removed.</summary>
    public void Forget(LoadedTorrent torrent) => _byTag.TryRemove(torrent.Native.Tag, out _);

    /// <summary>Remembers a torrent that should be loaded but could not be.</summary>
    public void RetryLater(RegisteredTorrent torrent)
    {
        if (FindByKey(torrent.Key) == torrent) _retries[torrent] = true;
    }

    public List<RegisteredTorrent> TakeRetries() =>
        [.. _retries.Select(pair => pair.Key).Where(torrent => _retries.TryRemove(torrent, out _))];

    /// <summary>Adds a torrent, as <see cref="ITorrentEngine.AddAsync"/> does.</summary>
    /// <returns>The torrent's key, and whether it is new and was not loaded into libtorrent.</returns>
    public (string Key, bool IsIdle) Add(TorrentSpec spec)
    {
        CheckFolder(spec);
        var (key, pieces) = Identify(spec);
        CheckPieces(spec, key, pieces);
        lock (_adding)
        {
            if (_byKey.ContainsKey(key))
                return (key, false);
            if (spec.Stored is not null) KeepAcceptingPeers();
            var torrent = new RegisteredTorrent(this, spec, key, pieces);
            Encryption.OnAdding(spec.Private);
            // Register it first, because its first events may arrive immediately.
            _byKey[key] = torrent;
            if (spec.Stored is not null)
            {
                Interlocked.Add(ref _storedBytes, torrent.Bytes);
                Interlocked.Increment(ref _storedCount);
            }
            try
            {
                var isIdle = !torrent.Start(spec);
                foreach (var infoHash in spec.Stored is { } stored ? GetInfoHashes(stored) : [])
                    (_byInfoHash[infoHash], _obfuscatedHashes[Obfuscate(infoHash)]) = (torrent, infoHash);
                return (key, isIdle);
            }
            catch (TorrentEngineException)
            {
                if (RemoveByKey(key) is not null) Encryption.OnRemoved(spec.Private);
                throw;
            }
        }
    }

    /// <summary>Creates and indexes a torrent that is about to be added to libtorrent.</summary>
    public LoadedTorrent Create(RegisteredTorrent owner, TorrentSpec spec)
    {
        var native = session.GetTorrent(Interlocked.Increment(ref _lastTag));
        return _byTag[native.Tag] = new LoadedTorrent(native, owner, spec, limits);
    }

    /// <exception cref="TorrentEngineException">The count differs from the number of pieces, or a priority is above
    /// 7.</exception>
    public static void CheckPriorities(string key, int pieces, ReadOnlySpan<byte> priorities)
    {
        if (priorities.Length != pieces)
            throw new TorrentEngineException(string.Create(CultureInfo.InvariantCulture,
                $"Torrent {key} has {pieces} pieces; {priorities.Length} priorities were given."));
        var bad = priorities.IndexOfAnyExceptInRange((byte)0, (byte)7);
        if (bad >= 0)
            throw new TorrentEngineException(string.Create(CultureInfo.InvariantCulture,
                $"Piece {bad} of torrent {key} has priority {priorities[bad]}; it must be 0 to 7."));
    }

    // A session without torrents closes incoming connections at once, so add one with a random info-hash.
    private void KeepAcceptingPeers()
    {
        if (_acceptsPeers) return;
        session.GetTorrent(Interlocked.Increment(ref _lastTag))
            .AddPlaceholder(RandomNumberGenerator.GetBytes(InfoHashDigits / 2));
        _acceptsPeers = true;
    }

    // The first 16 bytes of the digest are enough for a key.
    [SuppressMessage("Security", "CA5350", Justification = "Message Stream Encryption prescribes SHA-1")]
    private static UInt128 Obfuscate(string infoHash) =>
        BitConverter.ToUInt128(SHA1.HashData([.. "req2"u8, .. Convert.FromHexString(infoHash)]));

    private static void CheckFolder(TorrentSpec spec)
    {
        if (!Path.IsPathFullyQualified(spec.SaveFolder))
            throw new TorrentEngineException($"The save folder '{spec.SaveFolder}' is not an absolute path.");
        if (spec.HasSaveFolder || Directory.Exists(spec.SaveFolder))
            return;
        if (spec.ReadOnly)
            throw new TorrentEngineException($"The save folder '{spec.SaveFolder}' does not exist; create it first.");
        try
        {
            Directory.CreateDirectory(spec.SaveFolder);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new TorrentEngineException(
                $"Cannot create the save folder '{spec.SaveFolder}': {error.Message}", error);
        }
    }

    private static (string Key, int Pieces) Identify(TorrentSpec spec) => spec.Stored is { } stored
        ? (stored.Key, stored.FilePieces.Sum())
        : LibtorrentMetainfo.Describe(spec.Metainfo.Span);

    private static void CheckPieces(TorrentSpec spec, string key, int pieces)
    {
        if (spec.VerifiedPieces.Count != 0 && spec.VerifiedPieces.Count != pieces)
            throw new TorrentEngineException(string.Create(CultureInfo.InvariantCulture,
                $"Torrent {key} has {pieces} pieces; {spec.VerifiedPieces.Count} verification " +
                $"flags were given."));
        if (!spec.PiecePriorities.IsEmpty)
            CheckPriorities(key, pieces, spec.PiecePriorities.Span);
    }
}
