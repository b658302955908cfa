using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Export.Restore;

/// <summary>The result of copying this node's pieces into a restore's staging folder.</summary>
/// <param name="Staged">For each piece of the model, whether it is known to be intact in the staging folder.</param>
/// <param name="Incomplete">The selected files that still lack a piece.</param>
/// <param name="MissingSlices">The slices of the pieces that they lack.</param>
/// <param name="FoundDamage">Whether one of those pieces is in a slice that this node holds.</param>
internal sealed record LocalCopyResult(
    bool[] Staged, IReadOnlyList<MetainfoFile> Incomplete, SliceSet MissingSlices, bool FoundDamage);

/// <summary>
/// Copies every piece that this node has from its own folders into a restore's staging folder. No BitTorrent engine is
/// involved, so rate limits, pauses and the traffic count do not apply.
/// </summary>
internal sealed class LocalRestoreCopier(
    LocalPieceReader source, RestoreFileSelection selection, RestoreStagingFolder staging,
    Action<RestoreProgress> report)
{
    private readonly Metainfo _metainfo = selection.Content.Metainfo;
    private readonly long _totalBytes = selection.Bytes;
    private readonly List<int> _missing = [];
    private long _doneBytes;

    private string Root => Path.Combine(staging.Files, _metainfo.Name);

    /// <summary>Copies the pieces that are not staged yet. Call it once.</summary>
    /// <exception cref="ControlException">The target volume is full or faulty.</exception>
    public async Task<LocalCopyResult> CopyAsync(CancellationToken cancellation)
    {
        var recorded = staging.LoadVerified(_metainfo);
        var staged = recorded ?? new bool[_metainfo.Pieces];
        if (recorded is null && staging.GetAllocatedBytes() > 0)
            await Task.Run(() => FindStaged(staged, cancellation), cancellation);
        List<MetainfoFile> incomplete = [];
        foreach (var file in selection.Indexes.Select(i => _metainfo.Files[i]))
        {
            var missingBefore = _missing.Count;
            await CopyFileAsync(file, staged, cancellation);
            if (_missing.Count > missingBefore) incomplete.Add(file);
        }
        return new LocalCopyResult(
            staged, incomplete, SliceSet.Create(_missing.Select(selection.Content.Entry.GetSliceIndex).Distinct()),
            _missing.Exists(source.IsHeld));
    }

    /// <summary>Hashes the data of an earlier run that left no record of its pieces.</summary>
    private void FindStaged(bool[] staged, CancellationToken cancellation)
    {
        var folder = new PieceSourceFolder(Root, ModelDiskLayout.CreateUncut(_metainfo));
        var (buffer, done) = (new byte[_metainfo.PieceLength], 0L);
        foreach (var file in selection.Indexes.Select(i => _metainfo.Files[i]))
            foreach (var piece in Enumerable.Range(file.FirstPiece, file.Pieces))
            {
                cancellation.ThrowIfCancellationRequested();
                var bytes = buffer.AsSpan(0, (int)_metainfo.GetPieceBytes(piece));
                staged[piece] = folder.TryRead(_metainfo, piece, bytes);
                report(new RestoreProgress("checking", done += bytes.Length, _totalBytes, 0, 0, file.Path));
            }
    }

    private async Task CopyFileAsync(MetainfoFile file, bool[] staged, CancellationToken cancellation)
    {
        foreach (var piece in Enumerable.Range(file.FirstPiece, file.Pieces))
        {
            if (!staged[piece] && await source.ReadAsync(piece, cancellation) is { IsEmpty: false } bytes)
            {
                Write(file, piece, bytes.Span);
                staged[piece] = true;
            }
            if (!staged[piece]) _missing.Add(piece);
            else
                report(new RestoreProgress(
                    "copying", _doneBytes += _metainfo.GetPieceBytes(piece), _totalBytes, 0, 0, file.Path));
        }
    }

    private void Write(MetainfoFile file, int piece, ReadOnlySpan<byte> bytes)
    {
        var path = Path.Combine(Root, file.Path);
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            using var target = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            RandomAccess.Write(target, bytes, (piece - file.FirstPiece) * _metainfo.PieceLength);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw staging.CreateWriteError(path, e.Message, DiskErrorClassifier.IsNoSpace(e));
        }
    }
}
