using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere;

/// <summary>
/// Downloads a commit from strangers, and hands on only the files that match its proof. They are added like any other
/// download, so the stranger's entry never reaches the catalogue, and the same files give the same ID.
/// </summary>
internal sealed class FoundCommitDownloader(
    TorrentDownloader torrents, AttachedFileThrottle throttle, DaemonOptions options, Clock clock) : IDownloadSource
{
    private const UnixFileMode Mode0644 =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    public bool CanDownload(StoredDownloadJob job) => job is FoundCommitJob;

    public async Task<AddModelRequest> DownloadAsync(DownloadAttempt attempt, CancellationToken cancellation)
    {
        var torrent = attempt.Folder.ReadTorrent();
        var saved = torrent?.Found ?? throw attempt.CreateFolderGoneError();
        var files = (Manifest.Parse(saved.Manifest).Manifest ?? throw attempt.CreateFolderGoneError()).Files;
        var commit = GitCommitProofVerifier.GetCommitId(attempt.Job.Stored.Revision)!;
        var request = await torrents.DownloadAsync(attempt, cancellation);
        var root = Path.Combine(attempt.Folder.Files, ThirdPartyTorrent.Parse(torrent.Metainfo, out _)!.Name);

        // The torrent may be that of another commit, for which nobody has vouched.
        DiskFiles.CreateFolder(root);
        var wanted = files.Select(file => Path.Combine(root, file.Path));
        foreach (var other in DiskFiles.ListFiles(root, "*", SearchOption.AllDirectories).Except(wanted))
            ScratchFiles.Delete(other);
        var holder = IPEndPoint.Parse(saved.Holder);
        using var search = new NameSearch(
            new NameQuery(saved.Repository, commit), options, clock.Time, throttle.OnReceivedAsync);
        foreach (var file in files.Where(file => file.Bytes == 0 || saved.Attached.Contains(file.Path)))
        {
            var bytes = file.Bytes == 0 ? []
                : await search.ReadFileAsync(holder, new(file.Sha256, file.Bytes), cancellation);
            var path = Path.Combine(root, file.Path);
            DiskFiles.CreateFolder(Path.GetDirectoryName(path)!);
            DiskFiles.WriteAtomically(path, bytes, Mode0644, replace: true);
        }

        await request.ReadAsync(() => Verify(attempt.Job, saved.Proof, files, root, cancellation), cancellation);
        return attempt.CreateAddRequest(root) with
        {
            IsFoundByName = true,
            Extent = saved.Extent,
            Source = DatasetName.ToSource(saved.Repository) ?? "",
            FallbackLicence = saved.Licence,
            Released = new(files.Select(
                file => new ReleasedFile(file.Path, commit, FileChecksum.FromEtag($"{file.Sha256}", "its commit")))),
            FetchProof = (_, _, _) => Task.FromResult(GitCommitProof.Parse(saved.Proof)!),
        };
    }

    private static void Verify(
        DownloadJob job, byte[] proof, ImmutableArray<ManifestFile> files, string root, CancellationToken cancellation)
    {
        job.Progress.Set(AddPhase.Checking, 0, job.Stored.Bytes);
        foreach (var file in files)
        {
            using var handle = FileHasher.Open(Path.Combine(root, file.Path));
            if (RandomAccess.GetLength(handle) != file.Bytes
                || FileHasher.Compute(handle, file.Bytes, Report, cancellation) != file.Sha256)
                throw Reject($"'{file.Path}' differs from the file in the commit");
        }
        var result = CommitProofProvider.CheckFiles(proof, job.Stored.Revision, files, root, cancellation);
        if (result.Problem.Length > 0) throw Reject(result.Problem);

        void Report(ReadOnlySpan<byte> block, long offset) => job.Progress.Add(block.Length, isFetched: true);

        static CommandException Reject(string problem) => new(
            CommandExitCode.VerificationFailed, ErrorCode.VerificationFailed,
            $"the copy is false: {problem}; add the model again with --anywhere to try the others");
    }
}
