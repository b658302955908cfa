using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Anywhere.Collecting;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Export.Restore;

/// <summary>A user's folder in which a commit is collected under the rules of every restore.</summary>
public sealed class CommitRestoreTarget : ICommitTarget, IDisposable
{
    private readonly NameQuery _query;
    private readonly RestoreStagingFolder _staging;
    private readonly IVolumeInspector _volumes;
    private readonly Action<RestoreProgress> _report;
    private bool _isFinished;

    /// <summary>Creates the commit's staging folder, and locks it until disposal.</summary>
    public CommitRestoreTarget(NameQuery query, string folder, IVolumeInspector volumes, Action<RestoreProgress> report)
    {
        (_query, Folder, _volumes, _report) = (query, folder, volumes, report);
        RestoreTargetFolderCheck.RequireFolder(folder);
        _staging = RestoreStagingFolder.OpenForCommit(query.Commit, query.Repository, folder);
    }

    /// <inheritdoc/>
    public string Folder { get; }

    /// <inheritdoc/>
    public string StagingFolder => _staging.Files;

    // Under sudo, the run that finishes also hands over the files of the interrupted ones.
    private string CreatedList => Path.Combine(StagingFolder, "created");

    private bool HasPartialFiles => StagedFiles.GetAllocatedBytes(StagingFolder) > 0;

    /// <inheritdoc/>
    public Task ReserveAsync(ImmutableArray<ManifestFile> files, CancellationToken cancellation)
    {
        _staging.CheckSpace(files, _volumes, new TorrentStagingFolders(_query, Folder).GetAllocatedBytes());
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async Task KeepAsync(ManifestFile file, string root, CancellationToken cancellation)
    {
        await Task.Run(() => RestoredFileMover.Publish(root, Folder, [file]), CancellationToken.None);
        await File.AppendAllLinesAsync(CreatedList, [file.Path], CancellationToken.None);
    }

    /// <inheritdoc/>
    public void ResolveConflict(string path)
    {
        var fullPath = Path.Combine(Folder, path);
        var isLinkToLostBlob = RestoredFileMover.ResolveDestination(fullPath) != fullPath;
        if (!isLinkToLostBlob) throw RestoreTargetFolderCheck.CreateDiffersError(fullPath);
    }

    /// <inheritdoc/>
    public void Report(CommitProgress progress)
    {
        var phase = progress.Phase switch
        {
            CommitPhase.Searching => RestorePhase.Locating,
            CommitPhase.Verifying => RestorePhase.Verifying,
            CommitPhase.Waiting => RestorePhase.Waiting,
            _ => RestorePhase.Fetching,
        };
        var waitsForAnyFile = phase == RestorePhase.Waiting && progress.File.Length == 0;
        var file = waitsForAnyFile ? _query.Repository : PlainText.Sanitise(progress.File);
        _report(new(phase, progress.Bytes, progress.TotalBytes, progress.Peers, progress.BytesPerSecond, file));
    }

    /// <summary>
    /// Deletes the staging folder, unless a later run needs it to get the rest. Returns the paths that this run and
    /// the interrupted ones before it created.
    /// </summary>
    public IReadOnlyList<string> Finish(CommitCoverage restored)
    {
        var created = File.Exists(CreatedList) ? File.ReadAllLines(CreatedList) : [];
        _isFinished = true;
        // Every copy can prove the top folder, but a subfolder's proof may vanish with its only holder.
        var toProveAgain = restored.MissingWanted.IsEmpty ? created.Except(restored.Paths)
            : created.Concat(restored.Paths);
        var needsProof = toProveAgain.Any(path => ModelPath.GetFolder(path).Length > 0);
        if (restored.Missing.IsEmpty || !(HasPartialFiles || needsProof)) _staging.Delete();
        return [.. restored.Paths.Intersect(created), .. _staging.ListRemainsInCreatedTarget()];
    }

    /// <summary>Releases the lock. A run that failed before anything arrived leaves nothing behind.</summary>
    public void Dispose()
    {
        try
        {
            if (!_isFinished && !File.Exists(CreatedList) && !HasPartialFiles) _staging.Delete();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The error that ended the restore matters more.
        }
        _staging.Dispose();
    }
}
