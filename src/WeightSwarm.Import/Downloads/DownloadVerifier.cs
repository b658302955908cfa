using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Downloads;

/// <summary>
/// Verifies a downloaded file against the hashes listed by Hugging Face. Also computes its torrent hashes while it is
/// still in the page cache.
/// </summary>
internal sealed class DownloadVerifier(ImportHashCache hashCache, ImportHashCacheKey key) : IDisposable
{
    // Hugging Face lists a SHA-256 for large files; small ones have only a git hash.
    private const long MaxBytesWithoutSha256 = 256 << 20;

    private readonly ModelHasher _hasher = new() { UsesDiskTimeouts = true };
    private readonly FileHashJournal _journal = new(hashCache, key);

    /// <summary>Returns null if the file matches its Hugging Face hash, otherwise describes the mismatch.</summary>
    public async Task<string?> VerifyAsync(HubFile file, string path, CancellationToken cancellation)
    {
        var sha256 = await HashAsync(file, path, cancellation);
        if (file.Sha256.Length > 0)
            return sha256.ToString() == file.Sha256 ? null : $"its SHA-256 is {sha256}, not {file.Sha256}";
        if (file.GitId.Length == 0 || file.Bytes > MaxBytesWithoutSha256) return null;
        var id = await Task.Run(() => ComputeGitId(path, file.Bytes), cancellation);
        return id == file.GitId ? null : $"its git hash is {id}, not {file.GitId}";
    }

    /// <summary>Writes the torrent hashes computed so far to the hash cache on disk.</summary>
    public void Dispose() => _journal.Flush();

    private async Task<Hash256> HashAsync(HubFile file, string path, CancellationToken cancellation)
    {
        var stamp = DiskFiles.ReadStamp(path) ?? throw new IOException($"'{path}' no longer exists");
        try
        {
            return await _hasher.HashFileAsync(new ScannedFile(file.Path, path, stamp), key, _journal, cancellation);
        }
        catch (IOException e) when (e is not VolumeNotRespondingException
            && DiskFiles.ReadStamp(path) is { } now && now != stamp && now.HasSameContentAs(stamp))
        {
            // Another model linked or unlinked the same file in the meantime.
            return await HashAsync(file, path, cancellation);
        }
    }

    private static string ComputeGitId(string path, long bytes) => DiskFiles.Read(path, () =>
    {
        using var file = DiskFiles.OpenStream(path, FileMode.Open, FileAccess.Read);
        return GitObject.ComputeBlobId(file, bytes);
    });
}
