using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add.Hashing;

/// <summary>
/// A fully hashed model: its .torrent (raw and parsed), its manifest and its files. The files are ordered as in the
/// .torrent, and carry the file system metadata needed to detect later changes.
/// </summary>
internal sealed record HashedModel(
    ReadOnlyMemory<byte> MetainfoBytes, Metainfo Metainfo, Manifest Manifest, ImmutableArray<ScannedFile> Files)
{
    public long Bytes => Metainfo.Bytes;

    /// <summary>Number of bytes already hashed by an earlier run.</summary>
    public long ReusedBytes { get; init; }

    /// <summary>The recorded checksums that the files do not match.</summary>
    public ImmutableArray<(string Path, FileChecksum Checksum)> Mismatches { get; init; } = [];

    /// <summary>Each file's Merkle root and piece layer (BEP 52).</summary>
    internal IReadOnlyList<HashedFile> HashedFiles { get; init; } = [];

    /// <summary>SHA-1 of every piece.</summary>
    internal ReadOnlyMemory<byte> PiecesV1 { get; init; }

    /// <summary>Creates the model's catalogue entry. An empty revision is derived from the content.</summary>
    public CatalogueEntry CreateEntry(string name, string revision, string licence, ReplicationPolicy policy)
    {
        var layout = SliceLayout.Compute(Metainfo, policy.SliceBytes);
        return new CatalogueEntry
        {
            ModelId = Metainfo.InfoHashV2,
            Model = name,
            Revision = revision.Length > 0 ? revision : Manifest.Hash.ToString()[..16],
            InfoHashV1 = Metainfo.InfoHashV1,
            ManifestHash = Manifest.Hash,
            MetainfoHash = Hash256.Compute(MetainfoBytes.Span),
            MetainfoBytes = MetainfoBytes.Length,
            PieceLength = Metainfo.PieceLength,
            Pieces = Metainfo.Pieces,
            PiecesPerSlice = layout.PiecesPerSlice,
            Bytes = Bytes,
            Files = Metainfo.Files.Length,
            Licence = licence,
            SliceLeaves = layout.SliceLeaves,
        };
    }

    /// <summary>Rebuilds the torrent under another name without reading the files.</summary>
    internal HashedModel WithTorrentName(string torrentName)
    {
        var built = MetainfoBuilder.Build(torrentName, Metainfo.PieceLength, HashedFiles, PiecesV1.Span, out var bytes);
        return this with
        {
            MetainfoBytes = bytes,
            Metainfo = built.Metainfo ?? throw new InvalidOperationException(built.Reason),
        };
    }
}

/// <summary>Progress of hashing or verification, with the relative path of the last file processed.</summary>
public sealed record FileHashProgress(long Bytes, long TotalBytes, string File);

/// <summary>Reports progress on the calling thread, whereas <see cref="Progress{T}"/> posts it.</summary>
public sealed class SynchronousHashProgress(Action<FileHashProgress> report) : IProgress<FileHashProgress>
{
    /// <inheritdoc/>
    public void Report(FileHashProgress value) => report(value);
}
