using System.Text.RegularExpressions;
using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Weights;

/// <summary>Selects the GGUF files of a repository that a name such as ORG/MODEL:Q4_K_M refers to.</summary>
public static partial class GgufQuantisationSelector
{
    /// <summary>The tag that clients send when the user names no quantisation.</summary>
    public const string DefaultTag = "latest";

    private const string Extension = ".gguf", DefaultQuantisation = "Q4_K_M";
    private const string DraftWords = "mtp|eagle[0-9]?|dflash|dspark|draft(s|er)?";

    /// <summary>
    /// Returns the weights of one quantisation: a single file, its shards, or else the parts that it was cut into;
    /// empty if nothing matches. The tag is a quantisation or a file name, in any letter case. The shortest match wins.
    /// <see cref="DefaultTag"/> selects Q4_K_M, or else the first model. A draft head for speculative decoding is
    /// selected only by a tag that names it as one, such as its file name.
    /// </summary>
    public static ImmutableArray<string> Select(IEnumerable<string> paths, string tag)
    {
        var files = paths.ToLookup(GetWholeFile);
        return
        [
            .. SelectWhole(files.Select(file => file.Key), tag).SelectMany(whole =>
                files[whole].Contains(whole) ? [whole] : files[whole].Order(StringComparer.Ordinal).ToList()),
        ];
    }

    private static string GetWholeFile(string path) =>
        IsGguf(path) ? path : SplitFilePartName.Parse(path)?.OriginalPath ?? path;

    private static ImmutableArray<string> SelectWhole(IEnumerable<string> paths, string tag)
    {
        var models = GroupShards(DraftWordRegex().IsMatch(tag) ? paths.Where(IsWeights) : ListWeights(paths));
        var isDefault = tag.Equals(DefaultTag, StringComparison.OrdinalIgnoreCase);
        var wanted = isDefault ? DefaultQuantisation : GetStem(tag);
        var found = models.Where(model => ContainsTag(model.Key, wanted)).MinBy(model => model.Key.Length)
            ?? (isDefault ? models.FirstOrDefault() : null);
        return found is null ? [] : [.. found];
    }

    /// <summary>
    /// Returns the vision projector to use with a quantisation: that of the same precision, or else the 16-bit one, or
    /// else the first. Returns null if the repository has none.
    /// </summary>
    public static string? FindProjector(IEnumerable<string> paths, string tag) =>
        paths.Where(IsProjector).OrderByDescending(path => ContainsTag(path, tag))
            .ThenByDescending(path => ContainsTag(path, "F16")).ThenBy(path => path, StringComparer.Ordinal)
            .FirstOrDefault();

    /// <summary>Lists the tags for <see cref="Select"/>: each model's quantisation, or else its file name.</summary>
    public static ImmutableArray<string> ListTags(IEnumerable<string> paths) =>
    [
        .. GroupShards(ListWeights(paths.Select(GetWholeFile)))
            .Select(model => QuantisationRegex().Match(model.Key) is { Success: true } tag
                ? tag.Value : ModelPath.GetFileName(model.Key)).Distinct(StringComparer.OrdinalIgnoreCase),
    ];

    /// <summary>Whether a tag is exactly the name of a quantisation, such as Q4_K_M.</summary>
    internal static bool IsQuantisation(string tag) => QuantisationRegex().Match(tag).Length == tag.Length;

    /// <summary>Returns the vision projector for the GGUF file <paramref name="weights"/>; null if none.</summary>
    public static string? FindProjectorFor(IEnumerable<string> paths, string weights) =>
        FindProjector(paths, ListTags([weights]).FirstOrDefault(""));

    /// <summary>Lists the GGUF files that hold a model: not projectors, calibration data or draft heads.</summary>
    public static List<string> ListWeights(IEnumerable<string> paths)
    {
        var files = paths.Where(path => IsWeights(path) && !DraftPathRegex().IsMatch(path)).ToList();
        // Whole models have such words in their names too, but then in every file of the repository.
        var fewest = files.Select(path => DraftWordRegex().Count(path)).DefaultIfEmpty().Min();
        return files.FindAll(path => DraftWordRegex().Count(path) == fewest);
    }

    private static bool IsWeights(string path) => IsGguf(path) && !IsProjector(path) && !IsImportanceMatrix(path);

    private static List<IGrouping<string, string>> GroupShards(IEnumerable<string> paths) =>
        [.. paths.Order(StringComparer.Ordinal).GroupBy(GetStem, StringComparer.Ordinal)];

    // An underscore continues a quantisation's name, so Q4_K does not match Q4_K_M.
    private static bool ContainsTag(string path, string tag)
    {
        for (var at = 0; tag.Length > 0 && at + tag.Length <= path.Length; at++)
            if (path.AsSpan(at).StartsWith(tag, StringComparison.OrdinalIgnoreCase)
                && (at == 0 || !char.IsAsciiLetterOrDigit(path[at - 1]))
                && (at + tag.Length == path.Length || path[at + tag.Length] is '-' or '.' or '/'))
                return true;
        return false;
    }

    private static bool IsGguf(string path) => path.EndsWith(Extension, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a path is that of a multimodal projector, as llama.cpp's converter names it.</summary>
    public static bool IsProjector(string path) =>
        IsGguf(path) && path.Contains("mmproj", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a path is that of calibration data. Weights made with it also name a quantisation.</summary>
    public static bool IsImportanceMatrix(string path) =>
        ModelPath.GetFileName(path).Contains("imatrix", StringComparison.OrdinalIgnoreCase)
        && !QuantisationRegex().IsMatch(path);

    private static string GetStem(string path) =>
        IsGguf(path) ? ShardSuffixRegex().Replace(path[..^Extension.Length], "") : path;

    [GeneratedRegex("-[0-9]{5}-of-[0-9]{5}$")]
    private static partial Regex ShardSuffixRegex();

    [GeneratedRegex(
        "(?<![A-Z0-9])(UD-)?([IT]?Q[0-9](_[A-Z0-9]+)*|B?F(16|32))(?=$|[-./])",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex QuantisationRegex();

    // A folder of draft heads, or one of the prefixes by which llama.cpp recognises them.
    [GeneratedRegex($"(^|/)((?i:{DraftWords})/|(mtp|eagle3|dflash|dspark)-[^/]*$)", RegexOptions.CultureInvariant)]
    private static partial Regex DraftPathRegex();

    [GeneratedRegex(
        $"(?<![A-Z0-9])({DraftWords}|assistant)(?![A-Z0-9])", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex DraftWordRegex();
}
