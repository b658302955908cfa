using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Anywhere.Jobs;

/// <summary>The download of one torrent that an older version's <c>add --anywhere</c> left in a job's folder.</summary>
internal sealed record EarlierFoundDownload(
    FoundCommitJob Job, ModelDownloadFolder Folder, SavedFoundCommit Saved, ImmutableArray<ManifestFile> Files)
{
    /// <summary>Selects the job's files. The user's patterns were not saved.</summary>
    public StoredCommitSearch Search => new(
        Saved.Repository,
        Saved.Extent == ModelFileSetCompleteness.Commit ? [] : Files.Select(file => file.Path).ToArray(),
        Job.FolderKey);

    /// <summary>The copy that the job was downloading, for which it goes on waiting.</summary>
    public SavedSource Source => new(
        SavedSource.GetKey(Torrent, Files), [.. Files.Select(file => file.Path)], ModelName.IsCommit(Job.Revision),
        Saved.Licence, SourceTrust.HasSent);

    private string Torrent => Job.Url[^(2 * Hash256.Size)..];

    /// <summary>Returns null if the folder has no such download.</summary>
    public static EarlierFoundDownload? Read(FoundCommitJob job, ModelDownloadFolder folder) =>
        folder.ReadTorrent()?.Found is { } saved && Manifest.Parse(saved.Manifest).Manifest is { } manifest
            ? new(job, folder, saved, manifest.Files) : null;

    /// <summary>Moves complete files to the target, where they need no holder, and stages the others.</summary>
    public void MoveFiles(string target, string staging, CancellationToken cancellation)
    {
        foreach (var root in DiskFiles.ListFolders(Folder.Files).Except([target, staging]))
            foreach (var file in Files)
            {
                var (source, path) = (Path.Combine(root, file.Path), Path.Combine(target, file.Path));
                if (DiskFiles.Exists(path)) continue;
                if (!IsFinished(source, file, cancellation))
                {
                    StagedFiles.Adopt(staging, file, source);
                    continue;
                }
                DiskFiles.CreateFolder(Path.GetDirectoryName(path)!);
                DiskFiles.FlushFile(source);
                ScratchFiles.Move(source, path);
            }
    }

    private static bool IsFinished(string path, ManifestFile file, CancellationToken cancellation)
    {
        if (!DiskFiles.FileExists(path) || DiskFiles.GetLength(path) != file.Bytes) return false;
        using var handle = FileHasher.Open(path);
        return FileHasher.Compute(handle, file.Bytes, cancellation: cancellation) == file.Sha256;
    }
}
