using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Export.Restore;

/// <summary>
/// Restores the files of a magnet link. Without a manifest, files are verified against the torrent's v1 piece hashes;
/// the engine also checks the v2 hashes of what it downloads.
/// </summary>
internal sealed class MagnetRestorer(
    Version1Layout torrent, string folder, Action<RestoreProgress> report, CancellationToken cancellation)
{
    /// <summary>Selects the files that match any pattern, or all if there is none. Their hashes are unset.</summary>
    /// <exception cref="CommandException">No file matches.</exception>
    public ImmutableArray<ManifestFile> Select(ImmutableArray<FileGlob> globs)
    {
        var files = torrent.Files.Where(file => globs.IsEmpty || globs.Any(glob => glob.Matches(file.Path)))
            .Select(file => new ManifestFile(file.Path, file.Bytes, default, default)).ToImmutableArray();
        return !files.IsEmpty ? files : throw new CommandException(
            CommandExitCode.NotFound, "no-such-file",
            $"no file matches {string.Join(" or ", globs.Select(glob => $"'{glob.Pattern}'"))}; the torrent has " +
            SentenceFormatter.JoinFirst([.. torrent.Files.Select(file => file.Path)], 10));
    }

    /// <summary>Restores the files through a staging folder, keeping those that the target has intact.</summary>
    /// <exception cref="CommandException">A file is in the way, space is short, or no data arrives.</exception>
    public async Task<RestoreOutcome> RunAsync(
        ImmutableArray<ManifestFile> files, Func<byte[], RestoreStagingFolder, Task<long>> fetchPieces)
    {
        var present = files.Where(file => RestoreTargetFolderCheck.IsPresent(folder, file)).ToList();
        if (present.Find(file => Verify(file).Outcome != FileVerificationStatus.Intact) is { } other)
            throw RestoreTargetFolderCheck.CreateExistsError(
                Path.Combine(folder, other.Path), "exists with contents that differ from the torrent's");
        ImmutableArray<ManifestFile> missing = [.. files.Except(present)];
        var fetched = 0L;
        if (!missing.IsEmpty || Directory.Exists(RestoreStagingFolder.GetFolder(torrent.Id, folder)))
        {
            using var staging = RestoreStagingFolder.Open(torrent.Id, torrent.Name, folder);
            staging.CheckSpace(missing, new LinuxVolumeInspector());
            var priorities = new byte[torrent.Pieces];
            foreach (var piece in missing.SelectMany(file => torrent.GetPieces(file.Path))) priorities[piece] = 1;
            if (priorities.Contains((byte)1)) fetched = await fetchPieces(priorities, staging);
            var root = Path.Combine(staging.Files, torrent.Name);
            // The engine hashes a piece in memory, before it is known to have reached the disk.
            if (missing.FirstOrDefault(file => !IsIntact(root, file)) is { } bad)
                throw staging.CreateWriteError(bad.Path, "it failed verification after writing", isNoSpace: false);
            RestoredFileMover.Publish(root, folder, missing);
            staging.Delete();
        }
        return new RestoreOutcome(
            files.Length, files.Sum(file => file.Bytes), fetched, present.Count, [.. missing.Select(f => f.Path)]);
    }

    /// <summary>Verifies a file in the target folder.</summary>
    public FileVerificationResult Verify(ManifestFile file) => ManifestFileVerifier.Verify(
        folder, file, _ => IsIntact(folder, file) ? null : "does not match the torrent's piece hashes");

    private bool IsIntact(string root, ManifestFile file)
    {
        if (file.Bytes == 0) return true;
        using var handle = FileHasher.Open(Path.Combine(root, file.Path));
        var (buffer, offset) = (new byte[torrent.PieceLength], 0L);
        foreach (var piece in torrent.GetPieces(file.Path))
        {
            cancellation.ThrowIfCancellationRequested();
            var length = (int)Math.Min(buffer.Length, file.Bytes - offset);
            buffer.AsSpan(length).Clear();
            if (!LocalPieceSource.TryFill(handle, offset, buffer.AsSpan(0, length)) || !torrent.Matches(piece, buffer))
                return false;
            report(new RestoreProgress("verifying", offset += length, file.Bytes, 0, 0, file.Path));
        }
        return true;
    }
}
