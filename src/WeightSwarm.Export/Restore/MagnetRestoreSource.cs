using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// The files of a magnet link. Without a manifest, they are verified against the torrent's v1 piece hashes;
/// the engine also checks the v2 hashes of what it downloads.
/// </summary>
public sealed class MagnetRestoreSource(
    Version1Layout torrent, ImmutableArray<FileGlob> globs, Func<byte[], RestoreStagingFolder, Task<long>> fetchPieces)
    : IRestoreSource
{
    /// <inheritdoc/>
    public Hash256 Id => torrent.Id;

    /// <inheritdoc/>
    public string Name => torrent.Name;

    /// <inheritdoc/>
    public string TorrentName => torrent.Name;

    /// <inheritdoc/>
    public ImmutableArray<ManifestFile> Files => SelectFiles();

    /// <inheritdoc/>
    public Task<long> FetchAsync(ImmutableArray<ManifestFile> files, RestoreStagingFolder staging)
    {
        var priorities = new byte[torrent.Pieces];
        foreach (var piece in files.SelectMany(file => torrent.GetPieces(file.Path))) priorities[piece] = 1;
        return fetchPieces(priorities, staging);
    }

    /// <inheritdoc/>
    public Task<ImmutableArray<FileVerificationResult>> VerifyAsync(
        ImmutableArray<ManifestFile> files, string folder, IProgress<FileHashProgress> progress,
        CancellationToken cancellation)
    {
        return Task.FromResult(files.Select(Verify).ToImmutableArray());

        FileVerificationResult Verify(ManifestFile file) => ManifestFileVerifier.Verify(
            folder, file,
            path => IsIntact(path, file, progress, cancellation) ? null : "does not match the torrent's piece hashes");
    }

    /// <inheritdoc/>
    // The engine checked the same hashes in memory, so the disk is at fault.
    public CommandException CreateMismatchError(FileVerificationResult bad, RestoreStagingFolder staging) =>
        staging.CreateWriteError(bad.File.Path, "it failed verification after writing", isNoSpace: false);

    /// <summary>Selects the files that match any pattern, or all if there is none. Their hashes are unset.</summary>
    /// <exception cref="CommandException">A pattern matches no file.</exception>
    private ImmutableArray<ManifestFile> SelectFiles()
    {
        var hint = $"it has {SentenceFormatter.JoinFirst([.. torrent.Files.Select(file => file.Path)], 10)}";
        var files = FilePatterns.Select(torrent.Files, file => file.Path, globs, "the torrent", hint);
        return [.. files.Select(file => new ManifestFile(file.Path, file.Bytes, default, default))];
    }

    private bool IsIntact(
        string path, ManifestFile file, IProgress<FileHashProgress> progress, CancellationToken cancellation)
    {
        if (file.Bytes == 0) return true;
        using var handle = FileHasher.Open(path);
        var (buffer, offset) = (new byte[torrent.PieceLength], 0L);
        foreach (var piece in torrent.GetPieces(file.Path))
        {
            cancellation.ThrowIfCancellationRequested();
            var length = (int)Math.Min(buffer.Length, file.Bytes - offset);
            buffer.AsSpan(length).Clear();
            if (!LocalPieceSource.TryFill(handle, offset, buffer.AsSpan(0, length)) || !torrent.Matches(piece, buffer))
                return false;
            progress.Report(new FileHashProgress(offset += length, file.Bytes, file.Path));
        }
        return true;
    }
}
