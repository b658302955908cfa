using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add.Hashing;

/// <summary>A fully hashed model.</summary>
/// <param name="MetainfoBytes">The .torrent.</param>
/// <param name="Metainfo">The parsed .torrent, with the info hashes and the piece length.</param>
/// <param name="Manifest">Every file with its SHA-256.</param>
/// <param name="Files">The hashed files in torrent order, with stamps to detect later changes.</param>
internal sealed record HashedModel(
    ReadOnlyMemory<byte> MetainfoBytes, Metainfo Metainfo, Manifest Manifest, ImmutableArray<ScannedFile> Files)
{
    /// <summary>Total size of all files.</summary>
    public long Bytes => Metainfo.Bytes;

    /// <summary>Number of bytes already hashed by an earlier run.</summary>
    public long ReusedBytes { get; init; }

    /// <summary>Each file's data for building the .torrent.</summary>
    internal IReadOnlyList<HashedFile> HashedFiles { get; init; } = [];

    /// <summary>SHA-1 of every piece.</summary>
    internal ReadOnlyMemory<byte> PiecesV1 { get; init; }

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

internal enum ModelHashStatus
{
    Complete,
    /// <summary>A file changed since the scan or while it was being read.</summary>
    Changed,
    /// <summary>A file could not be read.</summary>
    Unreadable,
    /// <summary>The files cannot form a single torrent.</summary>
    Unsuitable,
}

/// <summary>The result of hashing a model.</summary>
/// <param name="Outcome">Success or the kind of failure.</param>
/// <param name="Reason">Names the file, the failure and the remedy; empty on success.</param>
/// <param name="Model">The hashes; null on failure.</param>
internal sealed record ModelHashResult(ModelHashStatus Outcome, string Reason, HashedModel? Model);

/// <summary>Progress of hashing or verification.</summary>
/// <param name="Bytes">Bytes processed.</param>
/// <param name="TotalBytes">Total bytes to process.</param>
/// <param name="File">Relative path of the most recently processed file.</param>
internal sealed record FileHashProgress(long Bytes, long TotalBytes, string File);
