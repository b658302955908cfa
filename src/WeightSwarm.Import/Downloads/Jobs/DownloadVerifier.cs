using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>
/// Verifies a downloaded file against the hashes that its hub lists. Computes its torrent hashes in the same pass,
/// so that <c>add</c> does not read it again.
/// </summary>
internal sealed class DownloadVerifier(ImportHashCache hashCache, ImportHashCacheKey key) : IDisposable
{
    // Hugging Face lists a SHA-256 for large files; small ones have only a git hash.
    private const long MaxBytesWithoutSha256 = 256 << 20;

    // Large enough that a hard disk spends its time writing, not seeking.
    private const long WriteBackBytes = 64 << 20;

    private readonly ModelHasher _hasher = new() { UsesDiskTimeouts = true };
    private readonly FileHashJournal _journal = new(hashCache, key);

    /// <summary>Returns the key under which <c>add</c> will look for the hashes of a job's files.</summary>
    public static ImportHashCacheKey CreateKey(StoredDownloadJob job, HubModel model) =>
        new(job.ParseName().GetTorrentName(job.Revision), PieceLength.Choose(model.Bytes), model.Files.Length > 1);

    /// <summary>
    /// Returns null if the file matches its hub's hash, and otherwise describes the mismatch.
    /// <paramref name="growing"/> is null if the file is complete.
    /// </summary>
    public async Task<string?> VerifyAsync(
        HubFile file, string path, GrowingFile? growing, CancellationToken cancellation)
    {
        var sha256 = await HashAsync(file, path, growing is null ? null : WriteBehind(growing, path), cancellation);
        if (file.Sha256.Length > 0)
            return sha256.ToString() == file.Sha256 ? null : $"its SHA-256 is {sha256}, not {file.Sha256}";
        if (file.GitId.Length == 0 || file.Bytes > MaxBytesWithoutSha256) return null;
        var id = await Task.Run(() => ComputeGitId(path, file.Bytes), cancellation);
        return id == file.GitId ? null : $"its git hash is {id}, not {file.GitId}";
    }

    /// <summary>Whether a file was verified earlier, and has not changed since.</summary>
    public bool IsVerified(HubFile file, string path) => DiskFiles.ReadStamp(path) is { } stamp
        && _journal.Find(new ScannedFile(file.Path, path, stamp))?.Sha256.ToString() == file.Sha256;

    /// <summary>Writes the torrent hashes computed so far to the hash cache on disk.</summary>
    public void Dispose() => _journal.Flush();

    /// <summary>
    /// Has the hashed part of a file written to disk, in order. That leaves little for the flush at the file's end.
    /// </summary>
    private static GrowingFile WriteBehind(GrowingFile growing, string path) => growing with
    {
        WaitForBytes = (offset, bytes) =>
        {
            if (offset > 0 && offset % WriteBackBytes == 0) DiskFiles.StartWriteBack(path, offset);
            return growing.WaitForBytes(offset, bytes);
        },
    };

    private async Task<Hash256> HashAsync(
        HubFile file, string path, GrowingFile? growing, CancellationToken cancellation)
    {
        var stamp = DiskFiles.ReadStamp(path) ?? throw new IOException($"'{path}' no longer exists");
        try
        {
            var scanned = new ScannedFile(file.Path, path, stamp);
            return await _hasher.HashFileAsync(scanned, key, _journal, growing, cancellation);
        }
        catch (IOException e) when (growing is null && e is not VolumeNotRespondingException
            && DiskFiles.ReadStamp(path) is { } now && now != stamp && now.HasSameContentAs(stamp))
        {
            // Another model linked or unlinked the same file in the meantime.
            return await HashAsync(file, path, growing: null, cancellation);
        }
    }

    private static string ComputeGitId(string path, long bytes) => DiskFiles.Read(path, () =>
    {
        using var file = DiskFiles.OpenStream(path, FileMode.Open, FileAccess.Read);
        return GitObject.ComputeBlobId(file, bytes);
    });
}
