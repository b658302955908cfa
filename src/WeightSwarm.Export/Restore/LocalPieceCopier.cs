using System.Security.Cryptography;
using WeightSwarm.Node.Reading;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// Copies every piece that some disks have into a restore's staging folder. No torrent engine is involved, so rate
/// limits, pauses and the traffic count do not apply.
/// </summary>
internal sealed class LocalPieceCopier(
    ModelDisks source, RestoreFileSelection selection, RestoreStagingFolder staging, Action<RestoreProgress> report)
{
    private readonly long _totalBytes = selection.Bytes;
    private readonly StagedPieceWriter _writer = new(selection, staging, report);
    private readonly List<int> _missing = [];
    private long _doneBytes;

    /// <summary>Where whole files can be copied from, which needs no piece hashes.</summary>
    public IEnumerable<StoredExtent> Extents { get; init; } = [];

    /// <summary>Copies the pieces that the staging folder lacks, and returns those that it still lacks.</summary>
    /// <remarks>Call it once.</remarks>
    /// <exception cref="Platform.Runtime.CommandException">The target volume is full or faulty.</exception>
    public async Task<IReadOnlyList<int>> CopyAsync(CancellationToken cancellation)
    {
        var staged = await _writer.FindStagedAsync(cancellation);
        await new StoredFileCopier(Extents, selection, staging, report).CopyAsync(staged, cancellation);
        _doneBytes = selection.GetBytes(staged);
        foreach (var index in selection.Indexes) await CopyFileAsync(index, staged, cancellation);
        // The download, or the next disk, starts from this record.
        if (_missing.Count > 0 && staging.GetAllocatedBytes() > 0) staging.Pieces.Save(staged);
        return _missing;
    }

    private async Task CopyFileAsync(int index, bool[] staged, CancellationToken cancellation)
    {
        var (file, listed) = (selection.Content.Metainfo.Files[index], selection.Content.Manifest.Files[index]);
        var wanted = Enumerable.Range(file.FirstPiece, file.Pieces).Where(piece => !staged[piece]).ToList();
        var phase = source.AreForeign ? RestorePhase.Reading : RestorePhase.Copying;
        // A file that is hashed on the way need not be read back.
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var isWhole = file.Pieces > 0 && wanted.Count == file.Pieces;
        await foreach (var (piece, bytes) in source.ReadAsync(wanted, cancellation))
        {
            if (bytes.IsEmpty)
            {
                _missing.Add(piece);
                isWhole = false;
                continue;
            }
            if (isWhole) hash.AppendData(bytes.Span);
            _writer.Write(file, piece, 0, bytes.Span);
            staged[piece] = true;
            report(new RestoreProgress(phase, _doneBytes += bytes.Length, _totalBytes, 0, 0, file.Path));
        }
        if (isWhole && new Hash256(hash.GetHashAndReset()) == listed.Sha256) staging.HashedFiles.Add(listed);
    }
}
