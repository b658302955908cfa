using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Recognises a clone that was copied without its modification times. Its index makes every file look edited, and
/// without its commit it would get no proof.
/// </summary>
internal static class CopiedCloneDetector
{
    private const int MaxComparedBytes = 128 << 20;

    /// <summary>
    /// Returns the commit if all files but the weights match it; otherwise null. The caller must reject weights that
    /// fail their checksums when they are hashed.
    /// </summary>
    public static string? FindCommit(FolderScanResult scan, PublisherFiles publisher)
    {
        var commits = scan.Files.Select(file => publisher.Find(file.Path)?.IndexedCommit).Distinct().ToList();
        if (commits is not [{ Length: > 0 } commit]) return null;
        var doubtful = scan.Files
            .Where(file => publisher.Find(file.Path)!.Commit != commit && !ModelFileNames.IsWeightsName(file.Path))
            .ToList();
        if (doubtful.Sum(file => file.Bytes) > MaxComparedBytes) return null;
        return doubtful.TrueForAll(file => HasGitId(file, publisher.Find(file.Path)!.Checksum?.Hex)) ? commit : null;
    }

    private static bool HasGitId(ScannedFile file, string? id)
    {
        var bytes = BoundedFileReader.ReadStart(file.FullPath, (int)file.Bytes);
        return GitObject.ComputeId("blob", bytes) == id
            || GitObject.ComputeId("blob", GitObject.CreateLfsPointer(Hash256.Compute(bytes), bytes.Length)) == id;
    }
}
