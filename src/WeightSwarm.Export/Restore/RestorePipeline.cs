using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// Every restore, whatever its source and whichever process writes the target folder. The pieces are collected in a
/// staging folder inside the target, and each file is verified before it gets its final name. The staging folder is
/// kept after a failure so that the next attempt resumes. Intact files already in the target are kept.
/// </summary>
public sealed class RestorePipeline(
    IRestoreSource source, string folder, IVolumeInspector volumes, Action<RestoreProgress> report,
    CancellationToken cancellation)
{
    /// <summary>
    /// Whether files that differ from the model's are replaced instead of causing an error. Their intact pieces are
    /// reused, and they stay in place until their replacements are verified.
    /// </summary>
    public bool Repairs { get; init; }

    /// <summary>Whether files that contradict the proof are refused, instead of restored with a warning.</summary>
    public bool EnforcesProof { get; init; }

    /// <summary>Restores the files, or only verifies those in the target. Then checks the commit proof.</summary>
    /// <exception cref="CommandException">A file is in the way, data is missing or corrupt, or there is no
    /// space.</exception>
    public async Task<RestoreOutcome> RunAsync(bool onlyVerifies)
    {
        var files = source.Files;
        var outcome = new RestoreOutcome(files.Length, files.Sum(file => file.Bytes));
        if (onlyVerifies)
        {
            var verdicts = await VerifyAsync(files, folder, RestorePhase.Verifying);
            return outcome with { Verdicts = verdicts, Proof = await CheckProofAsync(SelectIntact(verdicts), folder) };
        }

        var kept = await FindIntactAsync(files);
        if (EnforcesProof) await CheckProofAsync(kept, folder);
        ImmutableArray<ManifestFile> missing = [.. files.Except(kept)];
        var hasStaging = Directory.Exists(RestoreStagingFolder.GetFolder(source.Id, folder));
        var fetchedBytes = !missing.IsEmpty || hasStaging ? await RestoreAsync(missing) : 0;
        return outcome with
        {
            FetchedBytes = fetchedBytes,
            Kept = kept.Length,
            Created = [.. missing.Select(file => file.Path)],
            Paths = [.. files.Select(file => file.Path)],
            Proof = await CheckProofAsync(files, folder),
        };
    }

    private async Task<ImmutableArray<ManifestFile>> FindIntactAsync(ImmutableArray<ManifestFile> files)
    {
        if (Repairs) return SelectIntact(await VerifyAsync(files, folder, RestorePhase.Verifying));
        if (File.Exists(folder))
            throw CommandException.Usage(ErrorCode.NotAFolder, $"{folder} is a file; specify a folder to restore into");
        var present = files.RemoveAll(file => !RestoreTargetFolderCheck.IsPresent(folder, file));
        if (FindFault(await VerifyAsync(present, folder, RestorePhase.Comparing)) is { } other)
            throw RestoreTargetFolderCheck.CreateExistsError(
                Path.Combine(folder, other.File.Path), "exists with contents that differ from the model's");
        return present;
    }

    private async Task<long> RestoreAsync(ImmutableArray<ManifestFile> files)
    {
        using var staging = RestoreStagingFolder.Open(source.Id, source.Name, folder);
        staging.CheckSpace(files, volumes);
        var damaged = files.Where(file => Repairs && File.Exists(Path.Combine(folder, file.Path))).ToList();
        if (damaged.Count > 0) await source.SalvageAsync(files, folder, staging, report, cancellation);

        var root = Path.Combine(staging.Files, source.TorrentName);
        var (bytes, fetchedBytes) = (files.Sum(file => file.Bytes), 0L);
        for (var isRetry = false; ; isRetry = true)
        {
            if (bytes > 0) fetchedBytes += await source.FetchAsync(files, staging);
            CreateEmptyFiles(files, root);
            var results = await VerifyAsync([.. files.Except(staging.HashedFiles)], root, RestorePhase.Verifying);
            if (FindFault(results) is not { } bad) break;
            if (isRetry) throw source.CreateMismatchError(bad, staging);
            // After a system crash, the saved progress may include data that never reached the disk.
            staging.Pieces.Delete();
            staging.HashedFiles.Clear();
        }
        if (EnforcesProof) await CheckProofAsync(files, root);

        report(new RestoreProgress(RestorePhase.Publishing, bytes, bytes, 0, 0, ""));
        foreach (var file in damaged)
        {
            FileFlusher.FlushFile(Path.Combine(root, file.Path));
            File.Delete(Path.Combine(folder, file.Path));
        }
        await Task.Run(() => RestoredFileMover.Publish(root, folder, files), CancellationToken.None);
        staging.Delete();
        return fetchedBytes;
    }

    private Task<ImmutableArray<FileVerificationResult>> VerifyAsync(
        ImmutableArray<ManifestFile> files, string root, RestorePhase phase)
    {
        var progress = new SynchronousHashProgress(
            hashed => report(new RestoreProgress(phase, hashed.Bytes, hashed.TotalBytes, 0, 0, hashed.File)));
        return source.VerifyAsync(files, root, progress, cancellation);
    }

    private async Task<CommitProofResult?> CheckProofAsync(ImmutableArray<ManifestFile> files, string root)
    {
        if (files.IsEmpty) return null;
        var result = await source.CheckProofAsync(files, root);
        if (EnforcesProof && result is { IsRejected: true })
            throw new CommandException(
                CommandExitCode.VerificationFailed, ErrorCode.VerificationFailed,
                $"{source.Name}: {result.Problem}; no file was restored. Do not use the data in {root}, and try " +
                "another site");
        return result;
    }

    private static ImmutableArray<ManifestFile> SelectIntact(ImmutableArray<FileVerificationResult> results) =>
        [.. results.Where(result => result.Outcome == FileVerificationStatus.Intact).Select(result => result.File)];

    private static FileVerificationResult? FindFault(ImmutableArray<FileVerificationResult> results) =>
        results.FirstOrDefault(result => result.Outcome != FileVerificationStatus.Intact);

    /// <summary>Creates the empty files, which have no pieces and so are never sent by a peer.</summary>
    private static void CreateEmptyFiles(ImmutableArray<ManifestFile> files, string root)
    {
        foreach (var file in files.Where(f => f.Bytes == 0))
        {
            var path = Path.Combine(root, file.Path);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            if (!File.Exists(path)) File.Create(path).Dispose();
        }
    }
}
