using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Anywhere.Jobs;

/// <summary>Puts the files that this node already stores into a job's folder, where they are then proved.</summary>
internal sealed class StoredFileReuser(DownloadAttempt attempt, JobCommitTarget target, LocalRepositoryFiles local)
{
    public static HubFile Describe(ManifestFile file) => new(file.Path, file.Bytes, $"{file.Sha256}", "");

    /// <summary>Links the files that are in the job's donated folder, and copies the others.</summary>
    public async Task RunAsync(IEnumerable<ManifestFile> files, CancellationToken cancellation)
    {
        var held = attempt.Space.GetHeldFiles(attempt.Job.Stored.Donation);
        List<ManifestFile> unlinked = [];
        foreach (var file in files.DistinctBy(one => one.Path))
        {
            var path = Path.Combine(target.Folder, file.Path);
            if (DiskFiles.Exists(path)) continue;
            if (!held[$"{file.Sha256}"].Any(same => DiskFiles.TryHardLink(same, path, file.Bytes))) unlinked.Add(file);
        }
        if (unlinked.Count == 0) return;
        await target.ReserveAsync([.. unlinked], cancellation);
        attempt.Job.Progress.Set(AddPhase.Checking, 0, unlinked.Sum(file => file.Bytes));
        foreach (var file in unlinked) await Task.Run(() => CopyAsync(file, cancellation), cancellation);
    }

    private async Task CopyAsync(ManifestFile file, CancellationToken cancellation)
    {
        var (scratch, copied) = (attempt.Folder.Scratch, 0L);
        ScratchFiles.Delete(scratch);
        DiskFiles.CreateEmptyFile(scratch);
        await using (var writer = new DiskFileWriter(scratch))
        {
            await foreach (var (offset, bytes) in local.ReadBlocksAsync(Describe(file), 0, file.Bytes, cancellation))
            {
                await writer.WriteAsync(bytes, offset);
                copied += bytes.Length;
                attempt.Job.Progress.Add(bytes.Length, isFetched: true);
            }
            await writer.FlushAsync();
        }
        if (copied < file.Bytes)
        {
            ScratchFiles.Delete(scratch);
            return;
        }
        var path = Path.Combine(target.Folder, file.Path);
        DiskFiles.CreateFolder(Path.GetDirectoryName(path)!);
        ScratchFiles.Move(scratch, path);
        attempt.Reservation!.AddWritten(copied);
    }
}
