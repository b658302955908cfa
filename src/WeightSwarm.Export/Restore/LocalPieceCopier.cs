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

    /// <summary>Where whole files can be copied from, which needs no piece hashes.</summary>
    public IEnumerable<StoredExtent> Extents { get; init; } = [];

    /// <summary>Copies the pieces that the staging folder lacks, and returns those that it still lacks.</summary>
    /// <exception cref="Platform.Runtime.CommandException">The target volume is full or faulty.</exception>
    public async Task<IReadOnlyList<int>> CopyAsync(CancellationToken cancellation)
    {
        var staged = await _writer.FindStagedAsync(cancellation);
        await new StoredFileCopier(Extents, selection, staging, report).CopyAsync(staged, cancellation);
        var doneBytes = selection.GetBytes(staged);
        var hasher = new ArrivingFileHasher(selection, staging, report, staged);
        var phase = source.AreForeign ? RestorePhase.Reading : RestorePhase.Copying;
        List<int> missing = [];
        await foreach (var (piece, bytes) in source.ReadAsync(selection.ListMissing(staged), cancellation))
        {
            if (bytes.IsEmpty)
            {
                missing.Add(piece);
                continue;
            }
            var file = _writer.Write(piece, bytes.Span);
            hasher.Add(piece, bytes.Span);
            report(new RestoreProgress(phase, doneBytes += bytes.Length, _totalBytes, 0, 0, file.Path));
        }
        // The download, or the next disk, starts from this record.
        if (missing.Count > 0 && staging.GetAllocatedBytes() > 0) staging.Pieces.Save(staged);
        return missing;
    }
}
