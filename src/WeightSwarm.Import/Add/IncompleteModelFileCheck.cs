using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Keeps files from a donated folder from being added as a model. They may hold only some slices: names, sizes and
/// headers look right, but the other bytes are zeros, and whole files can be absent.
/// </summary>
internal static class IncompleteModelFileCheck
{
    /// <summary>
    /// Throws if the scanned files are in a donated folder or, unless forced, look as if they were copied from one.
    /// Otherwise returns a warning if a file is sparse, because its holes may be missing data.
    /// </summary>
    public static IEnumerable<string> Run(FolderScanResult scan, bool force)
    {
        var paths = scan.Files.Select(file => ModelLocation.Resolve(file.FullPath)).ToList();
        if (ListFolders(paths).Select(FindDonated).FirstOrDefault(found => found is not null) is { } donated)
            throw new CommandException(
                ErrorCode.DonatedFiles,
                $"'{donated}' is part of a donated folder, whose files can be incomplete even at their full size. " +
                $"Restore the model with {FormatCommand(ShellQuoting.Quote(donated))}, then add the restored folder");
        var sparse = paths.Find(path => SparseFiles.FindHole(path) is not null);
        var suspect = paths.Find(path => DonationStructure.IsSliceFile(Path.GetFileName(path)))
            ?? (IsHubSnapshot(scan.Root) ? null : IsTorrentFolder(scan.Root) ? sparse : paths.Find(LacksPieces));
        if (suspect is not null && !force) throw CreateSuspectError(suspect);
        return sparse is null ? [] :
        [
            $"warning: '{sparse}' has holes, which read as zeros. If it comes from a donated folder or an " +
            $"unfinished download, it is incomplete: {FormatCommand("DISK")} verifies donated files",
        ];
    }

    /// <summary>
    /// Throws if the piece hashes show zero-filled gaps, as when a partial replica is copied with <c>rsync -a</c> or
    /// <c>scp</c>. The files are not read again.
    /// </summary>
    public static void CheckHashes(string root, HashedModel model)
    {
        if (IsHubSnapshot(root)) return;
        var (metainfo, paths) = (model.Metainfo, model.Files.ToDictionary(file => file.Path, file => file.FullPath));
        var leaf = MerkleTree.HashLeaf(new byte[PieceLength.LeafBytes]);
        var zeros = MerkleTree.ComputeRoot(leaf.ToArray(), MerkleTree.GetPieceHeight(metainfo.PieceLength), pad: leaf);
        foreach (var file in metainfo.Files.Where(file => IsTorrentFolder(root) || HasCheckedFormat(file.Path)))
            for (var piece = 1; piece < file.Pieces; piece++)
                if (metainfo.GetPieceHashV2(file.FirstPiece + piece) == zeros
                    && metainfo.GetPieceHashV2(file.FirstPiece + piece - 1) != zeros
                    && HasDataJustBefore(paths[file.Path], piece * metainfo.PieceLength))
                    throw CreateSuspectError(paths[file.Path]);
    }

    private static bool HasDataJustBefore(string path, long offset)
    {
        Span<byte> bytes = stackalloc byte[16];
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        return bytes[..RandomAccess.Read(file, bytes, offset - bytes.Length)].ContainsAnyExcept((byte)0);
    }

    private static CommandException CreateSuspectError(string path) => new(
        ErrorCode.DonatedFiles,
        $"'{path}' looks like an incomplete file copied from a donated folder. Restore the " +
        $"model with {FormatCommand("DISK")}; if the files are complete as they are, use --force");

    private static string FormatCommand(string disk) => $"`weightswarm restore MODEL DIR --from {disk}`";

    /// <summary>Lists each ancestor folder of the files once, innermost first.</summary>
    private static IEnumerable<string> ListFolders(IEnumerable<string> files)
    {
        HashSet<string> seen = [];
        foreach (var file in files)
            for (var at = Path.GetDirectoryName(file); at is not null && seen.Add(at); at = Path.GetDirectoryName(at))
                yield return at;
    }

    private static string? FindDonated(string folder)
    {
        if (DonationStructure.HasMetadata(folder)) return folder;
        if (Path.GetDirectoryName(folder) is not { } parent) return null;
        if (folder == DonationStructure.GetModelsFolder(parent)
            && File.Exists(DonationMarkerFile.GetPath(parent)))
            return folder;
        // A copy of an old donated folder has neither metadata nor a marker, only INFO-HASH/TORRENT-NAME.
        return IsTorrentFolder(folder) && Hash256.TryParseHex(Path.GetFileName(parent), out _) ? parent : null;
    }

    // A run of zeros in real weights hardly ever starts exactly where a piece does; a missing slice always does.
    private static bool LacksPieces(string path) =>
        HasCheckedFormat(path) && SparseFiles.FindHole(path) is > 0 and var hole && hole % PieceLength.Choose(0) == 0;

    // Other formats may align their tensors to large powers of two.
    private static bool HasCheckedFormat(string path) => Path.GetExtension(path) is ".safetensors" or ".gguf";

    // See ModelName.GetTorrentName.
    private static bool IsTorrentFolder(string folder) => Path.GetFileName(folder) is var name
        && (ModelName.IsCommit(name) || name.Split("--") is [{ Length: > 0 }, { Length: > 0 }]);

    private static bool IsHubSnapshot(string folder) => Path.GetFileName(Path.GetDirectoryName(folder)) == "snapshots";
}
