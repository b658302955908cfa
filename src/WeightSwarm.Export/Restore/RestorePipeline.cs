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

    /// <summary>Restores the files, or only verifies those in the target, and checks the commit proof.</summary>
    /// <exception cref="CommandException">A file is in the way, data is missing or corrupt, or there is no
    /// space.</exception>
    public async Task<RestoreOutcome> RunAsync(bool onlyVerifies)
    {
        var files = source.Files;
        var outcome = new RestoreOutcome(files.Length, files.Sum(file => file.Bytes));
        if (onlyVerifies)
        {
            var verdicts = await VerifyAsync(files, folder, RestorePhase.Verifying);
            var intact = SelectIntact(verdicts);
            return outcome with { Verdicts = verdicts, Proof = await CheckProofAsync(intact, GetTargetPath) };
        }

        var kept = await FindIntactAsync(files);
        ImmutableArray<ManifestFile> missing = [.. files.Except(kept)];
        // The list of files alone may contradict the proof, which saves the download.
        var (fetchedBytes, proof) = (0L, await CheckProofAsync(missing, stagingRoot: null));
        var hasStaging = Directory.Exists(RestoreStagingFolder.GetFolder(source.Id, folder));
        if (!missing.IsEmpty || hasStaging) (fetchedBytes, proof) = await RestoreAsync(missing);
        return outcome with
        {
            FetchedBytes = fetchedBytes,
            Kept = kept.Length,
            Created = [.. missing.Select(file => file.Path)],
            Paths = [.. files.Select(file => file.Path)],
            Proof = proof,
        };
    }

    private async Task<ImmutableArray<ManifestFile>> FindIntactAsync(ImmutableArray<ManifestFile> files)
    {
        if (Repairs) return SelectIntact(await VerifyAsync(files, folder, RestorePhase.Verifying));
        RestoreTargetFolderCheck.RequireFolder(folder);
        var present = files.RemoveAll(file => !RestoreTargetFolderCheck.IsPresent(folder, file));
        if (FindFault(await VerifyAsync(present, folder, RestorePhase.Comparing)) is { } other)
            throw RestoreTargetFolderCheck.CreateDiffersError(Path.Combine(folder, other.File.Path));
        return present;
    }

    private async Task<(long FetchedBytes, CommitProofResult? Proof)> RestoreAsync(ImmutableArray<ManifestFile> files)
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
        var proof = await CheckProofAsync(files, root);

        report(new RestoreProgress(RestorePhase.Publishing, bytes, bytes, 0, 0, ""));
        foreach (var file in damaged)
        {
            FileFlusher.FlushFile(Path.Combine(root, file.Path));
            File.Delete(Path.Combine(folder, file.Path));
        }
        await Task.Run(() => RestoredFileMover.Publish(root, folder, files), CancellationToken.None);
        staging.Delete();
        return (fetchedBytes, proof);
    }

    private Task<ImmutableArray<FileVerificationResult>> VerifyAsync(
        ImmutableArray<ManifestFile> files, string root, RestorePhase phase)
    {
        var progress = new SynchronousHashProgress(
            hashed => report(new RestoreProgress(phase, hashed.Bytes, hashed.TotalBytes, 0, 0, hashed.File)));
        return source.VerifyAsync(files, root, progress, cancellation);
    }

    /// <summary>Checks all files. The root is that of the missing ones, and null until they have arrived.</summary>
    private Task<CommitProofResult?> CheckProofAsync(ImmutableArray<ManifestFile> missing, string? stagingRoot)
    {
        var staged = missing.ToDictionary(
            file => file, file => stagingRoot is null ? null : Path.Combine(stagingRoot, file.Path));
        return CheckProofAsync(source.Files, file => staged.GetValueOrDefault(file, GetTargetPath(file)));
    }

    private async Task<CommitProofResult?> CheckProofAsync(
        ImmutableArray<ManifestFile> files, Func<ManifestFile, string?> getPath)
    {
        if (files.IsEmpty) return null;
        var result = await source.CheckProofAsync(files, getPath);
        return result?.Proof is null && GitCommitFileVerifier.FindLfsPointer(files, getPath) is { } pointer
            ? CommitProofResult.Create(null, new(0, 0) { LfsPointer = pointer }) : result;
    }

    private string GetTargetPath(ManifestFile file) => Path.Combine(folder, file.Path);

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
