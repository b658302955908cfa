using System.Collections.Concurrent;
using System.Globalization;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Indexes the engine's torrents by key, for callers, and by the numeric tag that identifies them in libtorrent alerts.
/// </summary>
internal sealed class TorrentTable(NativeTorrentSession session)
{
    private readonly ConcurrentDictionary<string, EngineTorrent> _byKey = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<ulong, EngineTorrent> _byTag = new();
    private readonly Lock _adding = new();
    private ulong _lastTag;

    /// <summary>All torrents that libtorrent has, including those being removed.</summary>
    public ICollection<EngineTorrent> All => _byTag.Values;

    /// <summary>Finds a torrent by key; null if it was removed or never added.</summary>
    public EngineTorrent? FindByKey(string key) => _byKey.GetValueOrDefault(key);

    /// <summary>Finds a torrent by the tag in a libtorrent alert; null if libtorrent no longer has it.</summary>
    public EngineTorrent? FindByTag(ulong tag) => _byTag.GetValueOrDefault(tag);

    public EngineTorrent GetRequired(string key) =>
        FindByKey(key) ?? throw new TorrentEngineException($"Torrent {key} is unknown; add it first.");

    /// <summary>Hides a torrent from callers while its alerts still arrive. Returns null if it is unknown.</summary>
    public EngineTorrent? RemoveByKey(string key) => _byKey.TryRemove(key, out var torrent) ? torrent : null;

    /// <summary>Drops a torrent that libtorrent has removed.</summary>
    public void Forget(EngineTorrent torrent) => _byTag.TryRemove(torrent.Native.Tag, out _);

    /// <inheritdoc cref="ITorrentEngine.AddAsync" />
    public string Add(TorrentSpec spec)
    {
        CheckFolder(spec);
        var metainfo = LibtorrentMetainfo.Describe(spec.Metainfo.Span);
        CheckPieces(spec, metainfo);
        lock (_adding)
        {
            if (_byKey.ContainsKey(metainfo.Key))
                return metainfo.Key;
            var native = session.GetTorrent(++_lastTag);
            var torrent = new EngineTorrent(native, metainfo.Key, metainfo.Pieces, spec);
            // Register it before adding it to libtorrent, because its first alerts may arrive immediately.
            _byTag[native.Tag] = torrent;
            try
            {
                var have = spec.VerifiedPieces.Select(static verified => verified ? (byte)1 : (byte)0);
                native.Add(spec, [.. have]);
            }
            catch (TorrentEngineException)
            {
                Forget(torrent);
                throw;
            }
            _byKey[torrent.Key] = torrent;
            return torrent.Key;
        }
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

    private static void CheckFolder(TorrentSpec spec)
    {
        if (!Path.IsPathFullyQualified(spec.SaveFolder))
            throw new TorrentEngineException($"The save folder '{spec.SaveFolder}' is not an absolute path.");
        if (Directory.Exists(spec.SaveFolder))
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

    private static void CheckPieces(TorrentSpec spec, MetainfoSummary metainfo)
    {
        if (spec.VerifiedPieces.Count != 0 && spec.VerifiedPieces.Count != metainfo.Pieces)
            throw new TorrentEngineException(string.Create(CultureInfo.InvariantCulture,
                $"Torrent {metainfo.Key} has {metainfo.Pieces} pieces; {spec.VerifiedPieces.Count} verification " +
                $"flags were given."));
        if (!spec.PiecePriorities.IsEmpty)
            CheckPriorities(metainfo.Key, metainfo.Pieces, spec.PiecePriorities.Span);
    }
}
