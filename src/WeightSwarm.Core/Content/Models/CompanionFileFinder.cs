using System.Text.RegularExpressions;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// Finds the files to keep when only some of a repository's weights are selected, such as its licence.
/// </summary>
public static partial class CompanionFileFinder
{
    // Ollama reads these from a GGUF repository.
    private static readonly string[] _promptFiles = ["template", "params", "system"];
    private static readonly string[] _documents = ["README.md", "NOTICE", "NOTICE.txt", "NOTICE.md", "USE_POLICY.md"];

    /// <summary>Whether a relative path is a file with the model's licence, such as LICENSE or MODEL_LICENSE.</summary>
    public static bool IsLicence(string path) =>
        LicenceRegex().IsMatch(path) && !path.Contains("third", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a relative path is the model card, a licence, or a notice that licences require.</summary>
    public static bool IsDocument(string path) =>
        IsLicence(path) || _documents.Contains(path, StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Selects the GGUF files of a quantisation (see <see cref="GgufQuantisationSelector.Select"/>), plus the vision
    /// projector, prompt files, model card, licences and notices. Empty if there is no such quantisation.
    /// </summary>
    public static ImmutableArray<string> SelectQuantisation(IReadOnlyCollection<string> paths, string tag)
    {
        var weights = GgufQuantisationSelector.Select(paths, tag);
        var projector = GgufQuantisationSelector.FindProjector(paths, tag);
        var others = paths.Where(path => path == projector || _promptFiles.Contains(path) || IsDocument(path));
        return weights.IsEmpty ? [] : [.. weights, .. others];
    }

    /// <summary>
    /// Selects a file or folder, plus the model card, licences and notices. A file brings its other shards or parts,
    /// and an ONNX graph the data files that are named after it. Returns nothing if the path does not exist.
    /// </summary>
    public static ImmutableArray<string> SelectPath(IReadOnlyCollection<string> paths, string selected)
    {
        var named = paths.Where(path => ModelReference.Selects(selected, path)).ToList();
        if (named.Count == 0) return [];
        var whole = SplitFilePartName.Parse(selected)?.OriginalPath ?? selected;
        var set = ModelFileNames.IsWeightsName(whole) ? GetSet(selected) : null;
        var isGraph = selected.EndsWith(".onnx", StringComparison.OrdinalIgnoreCase);
        var siblings = paths.Where(path => (set is not null && GetSet(path) == set)
            || (isGraph && path.StartsWith(selected, StringComparison.Ordinal)
                && path[selected.Length..] is ['.' or '_', 'd', 'a', 't', 'a', ..]));
        return [.. named.Union(siblings).Union(paths.Where(IsDocument))];

        // Outside Meta's layout, a number between dots is more often a version or a training step.
        static string GetSet(string path) => SplitFilePartName.Parse(path)?.SetKey ?? ShardFileName.Parse(path)?.SetKey
            ?? (path.Contains("consolidated.", StringComparison.Ordinal) ? ModelFileNames.GetSetKey(path) : path);
    }

    [GeneratedRegex(
        @"^(([\w -]*[-_ ])?(LICEN[CS]E|COPYING)([-_ ][\w -]*(\.[0-9]+)*)?|LICEN[CS]E\.\w+)(\.(txt|md|rst|html|pdf))?$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex LicenceRegex();
}
