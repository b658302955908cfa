using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Caches the info-hashes of a stored hybrid .torrent in a file beside it, which more than halves the hashing at
/// startup. The file holds the torrent's v2 and v1 info-hashes, that of its v1-only variant, and a checksum that also
/// covers the .torrent's SHA-256. A missing or damaged file, or one in an earlier format, only costs the time to
/// compute them again.
/// </summary>
internal static class InfoHashCacheFile
{
    private const int V1Bytes = 20, PayloadBytes = Hash256.Size + 2 * V1Bytes, FileBytes = PayloadBytes + Hash256.Size;

    /// <summary>Returns the cached info-hashes of the .torrent with this SHA-256; null if there are none.</summary>
    public static InfoHashes? TryRead(string path, Hash256 torrent)
    {
        if (FileMetadata.Read(path) is not { Kind: FileKind.File, Bytes: FileBytes }) return null;
        try
        {
            var bytes = File.ReadAllBytes(path).AsSpan();
            if (bytes.Length != FileBytes
                || new Hash256(bytes[PayloadBytes..]) != GetChecksum(bytes[..PayloadBytes], torrent)) return null;
            return new InfoHashes(
                new Hash256(bytes[..Hash256.Size]), [.. bytes.Slice(Hash256.Size, V1Bytes)],
                [.. bytes.Slice(Hash256.Size + V1Bytes, V1Bytes)]);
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
            [.. metainfo.InfoHashV2.ToArray(), .. metainfo.InfoHashV1, .. metainfo.GetVersion1InfoHash()];
        try
        {
            File.WriteAllBytes(path, [.. payload, .. GetChecksum(payload, torrent).ToArray()]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next start computes the hashes again.
        }
    }

    // The label keeps out an earlier format of the same length, whose last hash is of another torrent.
    private static Hash256 GetChecksum(ReadOnlySpan<byte> payload, Hash256 torrent) =>
        Hash256.Compute([.. "unique pads"u8, .. payload, .. torrent.ToArray()]);
}
