using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Export.Restore;

/// <summary>Puts every piece of the selected files in the staging folder. Returns the bytes downloaded.</summary>
internal delegate Task<long> RestoreFetcher(RestoreFileSelection selection, RestoreStagingFolder staging);

/// <summary>
/// The steps of a restore in its target folder, whichever process writes there. The pieces are collected in a staging
/// folder inside the target. Every file is then re-read and checked against its SHA-256 before it is moved to its final
/// name. The staging folder is kept after a failure so that the next attempt resumes. Intact files already in the
/// target are kept.
/// </summary>
internal sealed class RestorePipeline(
    string folder, IVolumeInspector volumes, Action<RestoreProgress> report, CancellationToken cancellation)
    : IProgress<FileHashProgress>
{
    private static readonly TimeSpan _pieceReadTimeout = TimeSpan.FromMinutes(2);

    /// <summary>
    /// Whether files that differ from the model's are replaced instead of causing an error. Their intact pieces are
    /// reused, and they stay in place until their replacements are verified.
    /// </summary>
    public bool Repairs { get; init; }

    /// <summary>A further check of verified files in a folder, which throws to keep them out of the target.</summary>
    public Action<ImmutableArray<ManifestFile>, string>? CheckFiles { get; init; }

    /// <summary>Completes when every file is in place and verified.</summary>
    /// <exception cref="CommandException">A file is in the way, data is missing or corrupt, or there is no
    /// space.</exception>
    public async Task<RestoreOutcome> RunAsync(RestoreFileSelection selection, RestoreFetcher fetch)
    {
        var entry = selection.Content.Entry;
        var intact = await FindIntactAsync(selection);
        var missing = selection.Except(intact);
        if (intact.Count > 0) CheckFiles?.Invoke((selection with { Indexes = [.. intact.Order()] }).Files, folder);
        var fetched = 0L;
        if (missing.Indexes.Length > 0 || Directory.Exists(RestoreStagingFolder.GetFolder(entry.ModelId, folder)))
        {
            using var staging = RestoreStagingFolder.Open(entry, folder);
            staging.CheckSpace(missing.Files, volumes);
            var damaged = Repairs ? await SalvageAsync(missing, staging) : [];
            fetched = await FetchAndVerifyAsync(missing, staging, fetch);
            var root = Path.Combine(staging.Files, selection.Content.Metainfo.Name);
            CheckFiles?.Invoke(missing.Files, root);
            report(new RestoreProgress("publishing", missing.Bytes, missing.Bytes, 0, 0, ""));
            foreach (var path in damaged)
            {
                FileFlusher.FlushFile(Path.Combine(root, path));
                File.Delete(Path.Combine(folder, path));
            }
            await Task.Run(() => RestoredFileMover.Publish(root, folder, missing.Files), CancellationToken.None);
            staging.Delete();
        }
        return new RestoreOutcome(
            selection.Indexes.Length, selection.Bytes, fetched, intact.Count,
            [.. missing.Files.Select(file => file.Path)])
        {
            Paths = [.. selection.Files.Select(file => file.Path)],
        };
    }

    /// <summary>Verifies the selected files in the target folder, without modifying anything.</summary>
    public Task<ImmutableArray<FileVerificationResult>> VerifyAsync(RestoreFileSelection selection) =>
        ManifestFileVerifier.VerifyAsync(folder, selection.Files, this, cancellation);

    void IProgress<FileHashProgress>.Report(FileHashProgress value) =>
        report(new RestoreProgress("verifying", value.Bytes, value.TotalBytes, 0, 0, value.File));

    private async Task<IReadOnlySet<int>> FindIntactAsync(RestoreFileSelection selection)
    {
        if (!Repairs) return await RestoreTargetFolderCheck.FindIntactAsync(selection, folder, report, cancellation);
        var results = await VerifyAsync(selection);
        return selection.Indexes.Where((_, at) => results[at].Outcome == FileVerificationStatus.Intact).ToHashSet();
    }

    /// <summary>Stages the intact pieces of the target's damaged files, and returns the paths of those files.</summary>
    private async Task<List<string>> SalvageAsync(RestoreFileSelection missing, RestoreStagingFolder staging)
    {
        var damaged = missing.Files.Select(f => f.Path).Where(path => File.Exists(Path.Combine(folder, path))).ToList();
        if (damaged.Count == 0) return damaged;
        var source = new LocalPieceSource(folder, ModelDiskLayout.CreateWhole(missing.Content.Metainfo));
        var reader = new LocalPieceReader(missing.Content, [source], replica: null, _pieceReadTimeout);
        await new LocalPieceCopier(reader, missing, staging, report).CopyAsync(cancellation);
        return damaged;
    }

    /// <summary>
    /// Fetches and verifies the files. If verification fails, rehashes all staged data and retries once, because after
    /// a system crash the saved progress may include data that never reached the disk.
    /// </summary>
    private async Task<long> FetchAndVerifyAsync(
        RestoreFileSelection selection, RestoreStagingFolder staging, RestoreFetcher fetch)
    {
        var fetched = selection.Bytes == 0 ? 0 : await fetch(selection, staging);
        if (await FindFirstFaultAsync(selection, staging) is null) return fetched;
        staging.ForgetVerified();
        staging.HashedFiles.Clear();
        fetched += selection.Bytes == 0 ? 0 : await fetch(selection, staging);
        if (await FindFirstFaultAsync(selection, staging) is not { } bad) return fetched;
        throw new CommandException(
            CommandExitCode.VerificationFailed, "verification-failed",
            $"{selection.Content.Entry.Model}: {bad.Detail}, although every piece matches its hash in the .torrent; " +
            $"no files were restored, and the downloaded data is in {staging.Folder}");
    }

    /// <summary>Verifies the staged files; returns null if all are intact.</summary>
    private async Task<FileVerificationResult?> FindFirstFaultAsync(
        RestoreFileSelection selection, RestoreStagingFolder staging)
    {
        var root = Path.Combine(staging.Files, selection.Content.Metainfo.Name);
        CreateEmptyFiles(selection.Files, root);
        var results = await ManifestFileVerifier.VerifyAsync(
            root, [.. selection.Files.Except(staging.HashedFiles)], this, cancellation);
        return results.FirstOrDefault(v => v.Outcome != FileVerificationStatus.Intact);
    }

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
