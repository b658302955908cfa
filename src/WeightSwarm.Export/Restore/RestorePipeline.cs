using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>The steps of <c>restore</c>, which writes a commit's files to a target folder.</summary>
/// <remarks>
/// <para>The caller has chosen the commit and read its file list, and passes them as an <see cref="IRestoreSource"/>.
/// </para>
/// <list type="number">
/// <item>Keep the intact files that the target already has (<see cref="RestoreTargetFolderCheck"/>).</item>
/// <item>Check the file list against the commit proof, which may save the download (<see cref="CommitProofPolicy"/>).
/// </item>
/// <item>Lock a staging folder inside the target, and check the free space (<see cref="RestoreStagingFolder"/>). That
/// folder is kept after a failure, so that the next attempt resumes.</item>
/// <item>Fetch the missing files into it (<see cref="IRestoreSource.FetchAsync"/>), and verify their hashes
/// (<see cref="ManifestFileVerifier"/>), unless <see cref="StoredFileCopier"/> or <see cref="ArrivingFileHasher"/> did
/// so on the way.</item>
/// <item>Check the files' contents against the commit proof (<see cref="CommitProofProvider"/>).</item>
/// <item>Give the files their final names (<see cref="RestoredFileMover"/>), and delete the staging folder.</item>
/// </list>
/// <para><c>RestoreCommand</c> chooses one of these ways in. All but the last start at step 1.</para>
/// <list type="bullet">
/// <item>The daemon writes the files (the <c>Restore</c> RPC): <see cref="ModelRestorer"/> runs the steps, and
/// <see cref="RestorePieceFetcher"/> fetches.</item>
/// <item>The CLI writes what the daemon streams (the <c>Transfer</c> RPC): <c>ClientRestore</c> runs the steps, and
/// <see cref="PieceReceiver"/> fetches.</item>
/// <item><c>--from</c>: <c>ClientRestore</c> runs the steps. <see cref="StandaloneDownloader"/> fetches for a site, and
/// <c>OfflineDiskRestorer</c> for disks.</item>
/// <item>A magnet link that the daemon does not restore: <c>RestoreFromMagnetHandler</c> runs the steps, and
/// <see cref="StandaloneDownloader"/> fetches. There is no manifest or proof, so <see cref="MagnetRestoreSource"/>
/// verifies the torrent's piece hashes instead, and steps 2 and 5 look only for Git LFS pointers.</item>
/// <item><c>--anywhere</c> does not use this class, because it collects the files one by one from several torrents.
/// Its <see cref="CommitRestoreTarget"/> uses the classes of steps 1, 3 and 6.</item>
/// </list>
/// </remarks>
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
        if (onlyVerifies) return await VerifyTargetAsync(files);

        // 1. Keep the intact files.
        var kept = await FindIntactAsync(files);
        ImmutableArray<ManifestFile> missing = [.. files.Except(kept)];
        var outcome = CreateOutcome(files) with
        {
            Kept = kept.Length,
            Created = [.. missing.Select(file => file.Path)],
            Paths = [.. files.Select(file => file.Path)],
        };

        // 2. Check the file list against the proof.
        var proof = await CheckProofAsync(missing, stagingRoot: null);
        var hasStagingFolder = Directory.Exists(RestoreStagingFolder.GetFolder(source.Id, folder));
        if (missing.IsEmpty && !hasStagingFolder) return outcome with { Proof = proof };

        // 3. Prepare the staging folder.
        using var staging = RestoreStagingFolder.Open(source.Id, source.Name, folder);
        staging.CheckSpace(missing, volumes);
        var damaged = Repairs ? missing.Where(file => File.Exists(GetTargetPath(file))).ToList() : [];
        if (damaged.Count > 0) await source.SalvageAsync(missing, folder, staging, report, cancellation);

        // 4. Fetch and verify the missing files.
        var fetchedBytes = await FetchAndVerifyAsync(missing, staging);

        // 5. Check their contents against the proof.
        proof = await CheckProofAsync(missing, GetRoot(staging));

        // 6. Move them into place.
        await PublishAsync(missing, damaged, staging);
        return outcome with { FetchedBytes = fetchedBytes, Proof = proof };
    }

    private async Task<RestoreOutcome> VerifyTargetAsync(ImmutableArray<ManifestFile> files)
    {
        var verdicts = await VerifyAsync(files, folder, RestorePhase.Verifying);
        var proof = await CheckProofAsync(SelectIntact(verdicts), GetTargetPath);
        return CreateOutcome(files) with { Verdicts = verdicts, Proof = proof };
    }

    private static RestoreOutcome CreateOutcome(ImmutableArray<ManifestFile> files) =>
        new(files.Length, files.Sum(file => file.Bytes));

    private async Task<ImmutableArray<ManifestFile>> FindIntactAsync(ImmutableArray<ManifestFile> files)
    {
        if (Repairs) return SelectIntact(await VerifyAsync(files, folder, RestorePhase.Verifying));
        RestoreTargetFolderCheck.RequireFolder(folder);
        var present = files.RemoveAll(file => !RestoreTargetFolderCheck.IsPresent(folder, file));
        if (FindFault(await VerifyAsync(present, folder, RestorePhase.Comparing)) is { } other)
            throw RestoreTargetFolderCheck.CreateDiffersError(GetTargetPath(other.File));
        return present;
    }

    /// <summary>Stages the files, and tries once more if one is corrupt. Returns the bytes downloaded.</summary>
    private async Task<long> FetchAndVerifyAsync(ImmutableArray<ManifestFile> files, RestoreStagingFolder staging)
    {
        var root = GetRoot(staging);
        var hasData = files.Any(file => file.Bytes > 0);
        var fetchedBytes = 0L;
        for (var isRetry = false; ; isRetry = true)
        {
            if (hasData) fetchedBytes += await source.FetchAsync(files, staging);
            CreateEmptyFiles(files, root);
            var results = await VerifyAsync([.. files.Except(staging.HashedFiles)], root, RestorePhase.Verifying);
            if (FindFault(results) is not { } bad) return fetchedBytes;
            if (isRetry) throw source.CreateMismatchError(bad, staging);
            // After a system crash, the saved progress may include data that never reached the disk.
            staging.Pieces.Delete();
            staging.HashedFiles.Clear();
        }
    }

    private async Task PublishAsync(
        ImmutableArray<ManifestFile> files, List<ManifestFile> damaged, RestoreStagingFolder staging)
    {
        var root = GetRoot(staging);
        var bytes = files.Sum(file => file.Bytes);
        report(new RestoreProgress(RestorePhase.Publishing, bytes, bytes, 0, 0, ""));
        FileFlusher.FlushAll(damaged.ConvertAll(file => Path.Combine(root, file.Path)), folders: []);
        foreach (var file in damaged) File.Delete(GetTargetPath(file));
        await Task.Run(() => RestoredFileMover.Publish(root, folder, files), CancellationToken.None);
        staging.Delete();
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
        if (result?.Proof is not null) return result;
        // Even without a proof, an LFS pointer in place of a file can be recognised.
        if (GitCommitFileVerifier.FindLfsPointer(files, getPath) is not { } pointer) return result;
        return CommitProofResult.Create(null, new(0, 0) { LfsPointer = pointer });
    }

    private string GetRoot(RestoreStagingFolder staging) => Path.Combine(staging.Files, source.TorrentName);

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
