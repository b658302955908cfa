using WeightSwarm.Core.Content.Weights;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Adding;

/// <summary>
/// Lists a model's files for review. The weights share one line, because it is among the other files that private data
/// goes unnoticed.
/// </summary>
internal static class PreviewFileList
{
    // Beyond MaxSingle other files, a folder's many files of one type share a line too.
    private const int MaxSingle = 100, MaxSingleOfType = 10, MaxLines = 1000;

    /// <summary>Returns the line of the weights, if there are any, and then the other lines by path.</summary>
    public static IEnumerable<PreviewFile> Create(IEnumerable<(string Path, long Bytes)> files)
    {
        var all = files.OrderBy(file => file.Path, StringComparer.Ordinal).ToList();
        // Only the main format counts, since train.bin or an archive may be data.
        var weights = all.Where(file => ModelFileNames.IsWeightsName(file.Path))
            .Where(file => WeightFiles.IsWeights(file.Path, file.Bytes))
            .GroupBy(file => Path.GetExtension(file.Path)).MaxBy(type => type.Sum(file => file.Bytes))?.ToList() ?? [];
        var others = all.Except(weights).ToList();
        var types = others.CountBy(file => GetPattern(file.Path)).ToDictionary();
        bool IsOneOfMany(string path) => others.Count > MaxSingle && types[GetPattern(path)] > MaxSingleOfType;
        var lines = others.GroupBy(file => IsOneOfMany(file.Path) ? GetPattern(file.Path) : file.Path)
            .Select(same => CreateLine(same.Key, [.. same])).Take(MaxLines);
        if (weights.Count == 0) return lines;
        var name = weights.Count == 1 ? weights[0].Path : $"weights: *{Path.GetExtension(weights[0].Path)}";
        return lines.Prepend(CreateLine(name, weights));
    }

    private static string GetPattern(string path) => $"{path[..(path.LastIndexOf('/') + 1)]}*{Path.GetExtension(path)}";

    private static PreviewFile CreateLine(string name, List<(string Path, long Bytes)> files) => new()
    {
        Path = files.Count == 1 ? name : $"{name} ({Plural.Format(files.Count, "file")})",
        Bytes = (ulong)files.Sum(file => file.Bytes),
        OtherFiles = (uint)files.Count - 1,
    };
}
