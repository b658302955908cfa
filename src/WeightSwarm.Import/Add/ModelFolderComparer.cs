using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add;

/// <summary>Lists the differences between a folder and a catalogued model, file by file.</summary>
internal static class ModelFolderComparer
{
    private const int MaxListed = 5;

    /// <summary>Compares names and sizes without reading the files.</summary>
    public static IReadOnlyList<string> Compare(Manifest manifest, FolderScanResult scan) =>
        Compare(manifest, scan.Files.Select(file => (file.Path, file.Bytes, (Hash256?)null)));

    /// <summary>Compares names, sizes and hashes.</summary>
    public static IReadOnlyList<string> Compare(Manifest manifest, Manifest found) =>
        Compare(manifest, found.Files.Select(file => (file.Path, file.Bytes, (Hash256?)file.Sha256)));

    /// <summary>Joins the first few differences into one sentence.</summary>
    public static string Format(IReadOnlyList<string> differences)
    {
        var more = differences.Count > MaxListed ? $", and {differences.Count - MaxListed} more" : "";
        return string.Join(", ", differences.Take(MaxListed)) + more;
    }

    private static List<string> Compare(
        Manifest manifest, IEnumerable<(string Path, long Bytes, Hash256? Sha256)> found)
    {
        var remaining = found.ToDictionary(file => file.Path, StringComparer.Ordinal);
        var differences = new List<string>();
        // Only the first differences are shown.
        foreach (var file in manifest.Files.OrderByDescending(file => WeightFiles.IsWeights(file.Path, file.Bytes)))
        {
            if (!remaining.Remove(file.Path, out var actual)) differences.Add($"'{file.Path}' is missing");
            else if (actual.Bytes != file.Bytes)
                differences.Add($"'{file.Path}' has {actual.Bytes} bytes, not {file.Bytes}");
            else if (actual.Sha256 is { } sha256 && sha256 != file.Sha256)
                differences.Add($"'{file.Path}' has SHA-256 {sha256}, not {file.Sha256}");
        }
        differences.AddRange(
            remaining.Keys.Order(StringComparer.Ordinal).Select(path => $"'{path}' is not part of the model"));
        return differences;
    }
}
