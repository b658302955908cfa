namespace WeightSwarm.Node.State.Store;

/// <summary>
/// The key of cached hashes: the torrent's name, its piece length in bytes, and whether the last v1 piece of each file
/// is padded with zeros.
/// </summary>
public sealed record ImportHashCacheKey(string Torrent, long PieceLength, bool Padded);

/// <summary>One file's cached hashes from an unfinished <c>add</c>; valid only while it is unchanged.</summary>
/// <param name="Path">Absolute.</param>
/// <param name="Bytes">Size.</param>
/// <param name="ModifiedNs">Modification time, Unix nanoseconds.</param>
/// <param name="ChangedNs">Change time (ctime), Unix nanoseconds; cannot be set.</param>
/// <param name="Inode">Inode number.</param>
/// <param name="Sha256">SHA-256 of the whole file.</param>
/// <param name="Root">The BEP 52 pieces root for a single-piece file; otherwise zero.</param>
/// <param name="PiecesV1">SHA-1 of each piece, 20 bytes each.</param>
/// <param name="Layer">The BEP 52 piece layer; empty for a file of at most one piece.</param>
public sealed record CachedFileHashes(
    string Path, long Bytes, long ModifiedNs, long ChangedNs, ulong Inode, Hash256 Sha256, Hash256 Root,
    byte[] PiecesV1, byte[] Layer);

/// <summary>
/// Caches the file hashes of an unfinished <c>add</c> command, so that a retry need not read the files again. Entries
/// expire after <see cref="MaxAge"/>. Thread-safe.
/// </summary>
public sealed class ImportHashCache(Database database, TimeProvider time)
{
    internal static readonly TimeSpan MaxAge = TimeSpan.FromDays(7);

    private const string KeyCondition = "torrent = $torrent AND piece_length = $length AND padded = $padded";

    /// <summary>Deletes all expired cache entries, then loads the file hashes cached under a key.</summary>
    public IReadOnlyList<CachedFileHashes> Load(ImportHashCacheKey key) => database.Write(session =>
    {
        session.Execute(
            "DELETE FROM ingest WHERE done_ms < $oldest",
            ("$oldest", (time.GetUtcNow() - MaxAge).ToUnixTimeMilliseconds()));
        return session.Query(
            "SELECT path, bytes, mtime_ns, ctime_ns, inode, sha256, root, pieces_v1, layer FROM ingest " +
            $"WHERE {KeyCondition} ORDER BY path",
            row => new CachedFileHashes(
                row.GetString(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3), row.ReadUnsigned(4),
                row.ReadHash(5), row.ReadHash(6), row.ReadBytes(7), row.ReadBytes(8)),
            ToParameters(key));
    });

    /// <summary>Caches file hashes in one transaction, replacing entries with the same path.</summary>
    public void Save(ImportHashCacheKey key, IEnumerable<CachedFileHashes> files) => database.Write(session =>
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        session.ExecuteEach(
            "INSERT OR REPLACE INTO ingest (torrent, piece_length, padded, path, bytes, mtime_ns, ctime_ns, inode, " +
            "sha256, root, pieces_v1, layer, done_ms) VALUES ($torrent, $length, $padded, $path, $bytes, $mtime, " +
            "$ctime, $inode, $sha256, $root, $v1, $layer, $now)",
            files,
            file => [
                .. ToParameters(key), ("$path", file.Path), ("$bytes", file.Bytes), ("$mtime", file.ModifiedNs),
                ("$ctime", file.ChangedNs), ("$inode", SqliteColumnCodec.ToSigned(file.Inode)),
                ("$sha256", file.Sha256.ToArray()), ("$root", file.Root.ToArray()), ("$v1", file.PiecesV1),
                ("$layer", file.Layer), ("$now", now)]);
    });

    /// <summary>Deletes a torrent's cached file hashes once its <c>add</c> command has finished.</summary>
    public void Delete(string torrent) =>
        database.Write("DELETE FROM ingest WHERE torrent = $torrent", ("$torrent", torrent));

    private static (string Name, object? Value)[] ToParameters(ImportHashCacheKey key) =>
        [("$torrent", key.Torrent), ("$length", key.PieceLength), ("$padded", key.Padded ? 1 : 0)];
}
