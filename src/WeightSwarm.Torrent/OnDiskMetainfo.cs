namespace WeightSwarm.Torrent;

/// <summary>
/// A .torrent file that the caller keeps on disk. The engine holds such a torrent in memory only while it has pieces to
/// fetch or peers to serve. This is invisible to the caller, except that an idle torrent has no peers.
/// </summary>
/// <param name="Key">The key that <see cref="ITorrentEngine.AddAsync"/> returns.</param>
/// <param name="InfoHashV1">The v1 info-hash in 40 lower-case hex digits; the same as the key if it is v1-only.</param>
/// <param name="PieceLength">In bytes.</param>
/// <param name="FilePieces">The number of pieces of each file, in order, without padding files.</param>
/// <param name="Read">Returns the complete file, on any thread. If it throws an <see cref="IOException"/>, the torrent
/// stays idle, and the engine tries again when it is next needed.</param>
public sealed record OnDiskMetainfo(
    string Key, string InfoHashV1, long PieceLength, IReadOnlyList<int> FilePieces, Func<byte[]> Read);
