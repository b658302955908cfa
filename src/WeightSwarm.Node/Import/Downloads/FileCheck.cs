using System.Text;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Compares a downloaded file with what its hub says of it. It is hashed for the torrent at the same time, while the
/// system still has it in memory.
/// </summary>
internal sealed class FileCheck(IngestStore ingest, IngestKey key) : IDisposable
{
    // A large file has its SHA-256 in the list; others are small, and have git's hash alone.
    private const long MaxWithoutSha256 = 256 << 20;

    private readonly ModelHasher _hasher = new();
    private readonly IngestJournal _journal = new(ingest, key);

    /// <summary>Null when the file is the hub's; else what is wrong.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public async Task<string?> FaultAsync(HubFile file, string path, CancellationToken cancellation)
    {
        var sha256 = await HashAsync(file, path, cancellation);
        if (file.Sha256.Length > 0)
            return sha256.ToString() == file.Sha256 ? null : $"its SHA-256 is {sha256}, and not {file.Sha256}";
        if (file.GitId.Length == 0 || file.Bytes > MaxWithoutSha256) return null;
        var id = await Task.Run(() => GitIdOf(path, file.Bytes), cancellation);
        return id == file.GitId ? null : $"its git hash is {id}, and not {file.GitId}";
    }

    /// <summary>Writes down what was hashed.</summary>
    public void Dispose() => _journal.Flush();

    private async Task<Hash256> HashAsync(HubFile file, string path, CancellationToken cancellation)
    {
        var stamp = FileStamp.Of(path) ?? throw new IOException($"'{path}' is gone");
        try
        {
            return await _hasher.HashFileAsync(new ScannedFile(file.Path, path, stamp), key, _journal, cancellation);
        }
        catch (IOException) when (FileStamp.Of(path) is { } now && now != stamp && now.HasBytesOf(stamp))
        {
            // Another model has taken the same file meanwhile, or given it up.
            return await HashAsync(file, path, cancellation);
        }
    }

    private static string GitIdOf(string path, long bytes)
    {
        var header = Encoding.ASCII.GetBytes(FormattableString.Invariant($"blob {bytes}\0"));
        return Convert.ToHexStringLower(Sha1.Of([.. header, .. File.ReadAllBytes(path)]));
    }
}
