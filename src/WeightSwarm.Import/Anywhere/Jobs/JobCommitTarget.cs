using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Anywhere.Collecting;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Anywhere.Jobs;

/// <summary>Collects a commit in a download job's folder, within its reserved space.</summary>
internal sealed class JobCommitTarget(DownloadAttempt attempt, FoundCommitSource source) : ICommitTarget
{
    // The size of the folder once the reserved files have arrived.
    private long _expectedBytes;
    private volatile bool _isReserving;

    // No torrent has either name, so an older version's download can stay beside them.
    public string Folder => Path.Combine(attempt.Folder.Files, "commit");

    public string StagingFolder => Path.Combine(attempt.Folder.Files, "staging");

    public async Task ReserveAsync(ImmutableArray<ManifestFile> files, CancellationToken cancellation)
    {
        attempt.Release();
        var kept = DiskFiles.ListFiles(Folder, "*", SearchOption.AllDirectories).Sum(DiskFiles.GetLength);
        _expectedBytes = kept + files.Sum(file => file.Bytes);
        // The job waits for the space that it was accepted with, but not for more that a stranger claims later.
        var stored = attempt.Job.Stored;
        if (_expectedBytes > stored.Bytes)
            attempt.Space.CheckRoom(stored with { Bytes = _expectedBytes }, attempt.Folder);
        _isReserving = true;
        try
        {
            await attempt.ReserveAsync([new HubFile("", _expectedBytes, "", "")], cancellation);
        }
        finally
        {
            _isReserving = false;
        }
    }

    public Task KeepAsync(ManifestFile file, string root, CancellationToken cancellation)
    {
        var path = Path.Combine(Folder, file.Path);
        attempt.Folder.CreateParent(Path.GetRelativePath(attempt.Folder.Files, path));
        ScratchFiles.Move(Path.Combine(root, file.Path), path);
        DiskFiles.FlushFolder(Path.GetDirectoryName(path)!);
        return Task.CompletedTask;
    }

    public void ResolveConflict(string path)
    {
        var entry = Path.Combine(Folder, path);
        if (DiskFiles.FolderExists(entry)) ScratchFiles.DeleteFolder(entry);
        else ScratchFiles.Delete(entry);
    }

    public void Report(CommitProgress progress)
    {
        // The scheduler is reporting why the job waits.
        if (_isReserving) return;
        attempt.CheckCanContinue();
        var phase = progress.Phase == CommitPhase.Verifying ? AddPhase.Checking : AddPhase.Downloading;
        attempt.Job.Progress.Set(phase, progress.Bytes, progress.TotalBytes);
        if (progress.Phase == CommitPhase.Waiting) ReportWaiting(progress.File);
        else if (progress.BytesPerSecond > 0) source.HasWaitedForHolder = false;
        if (progress.Phase == CommitPhase.Fetching && attempt.Reservation is { } reservation)
            reservation.ReportWritten(reservation.Bytes - (_expectedBytes - progress.Bytes));
    }

    /// <summary>Shows that the job waits for a file, whose path may be empty.</summary>
    public void ReportWaiting(string file)
    {
        var subject = file.Length > 0 ? $"'{PlainText.Sanitise(file)}'" : "the rest";
        var advice = source.SkipsAbsentHolders
            ? "" : "; to add only what is available, repeat the command with --force";
        source.HasWaitedForHolder = true;
        attempt.Job.Progress.Wait(JobWaitKind.Holder, $"searching for a holder that sends {subject}{advice}");
    }

    /// <summary>Deletes all but the proved files, because the whole folder is published.</summary>
    public void DeleteOthers(IEnumerable<ManifestFile> proved)
    {
        var paths = proved.Select(file => Path.Combine(Folder, file.Path));
        foreach (var other in DiskFiles.ListFiles(Folder, "*", SearchOption.AllDirectories).Except(paths))
            ScratchFiles.Delete(other);
    }
}
