using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Caches the info-hashes of a stored hybrid .torrent in a file beside it, which more than halves the hashing at
/// startup. The file holds the torrent's v2 and v1 info-hashes, those of its current and legacy v1-only variants (zeros
/// for none), and a checksum that also covers the .torrent's SHA-256. A missing or damaged file, or one in an earlier
/// format, only costs the time to compute them again.
/// </summary>
internal static class InfoHashCacheFile
{
    private const int V1Bytes = 20, PayloadBytes = Hash256.Size + 3 * V1Bytes, FileBytes = PayloadBytes + Hash256.Size;

    /// <summary>Returns the cached info-hashes of the .torrent with this SHA-256; null if there are none.</summary>
    public static InfoHashes? TryRead(string path, Hash256 torrent)
    {
        if (FileMetadata.Read(path) is not { Kind: FileKind.File, Bytes: FileBytes }) return null;
        try
        {
            var bytes = File.ReadAllBytes(path).AsSpan();
            if (bytes.Length != FileBytes
                || new Hash256(bytes[PayloadBytes..]) != GetChecksum(bytes[..PayloadBytes], torrent)) return null;
            var legacy = bytes.Slice(Hash256.Size + 2 * V1Bytes, V1Bytes);
            return new InfoHashes(
                new Hash256(bytes[..Hash256.Size]), [.. bytes.Slice(Hash256.Size, V1Bytes)],
                [.. bytes.Slice(Hash256.Size + V1Bytes, V1Bytes)],
                legacy.ContainsAnyExcept((byte)0) ? [.. legacy] : []);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>
    /// Writes a torrent's info-hashes to the cache file, without fsync and ignoring I/O errors. Does nothing for a
    /// v2-only torrent.
    /// </summary>
    public static void TryWrite(string path, Hash256 torrent, Metainfo metainfo)
    {
        if (!metainfo.IsHybrid) return;
        byte[] payload =
        [
            .. metainfo.InfoHashV2.ToArray(), .. metainfo.InfoHashV1, .. metainfo.GetVersion1InfoHash(),
            .. metainfo.GetLegacyVersion1InfoHash(),
        ];
        Array.Resize(ref payload, PayloadBytes);
        try
        {
            File.WriteAllBytes(path, [.. payload, .. GetChecksum(payload, torrent).ToArray()]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next start computes the hashes again.
        }
    }

    private static Hash256 GetChecksum(ReadOnlySpan<byte> payload, Hash256 torrent) =>
        Hash256.Compute([.. payload, .. torrent.ToArray()]);
}
