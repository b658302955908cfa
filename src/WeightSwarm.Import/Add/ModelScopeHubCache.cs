using System.Text.RegularExpressions;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Recognises the folders that ModelScope's clients download to: <c>models/ORG--MODEL/snapshots/REVISION</c> in newer
/// versions, and <c>ORG/MODEL</c> with "___" for each dot in older ones. Neither records a commit.
/// </summary>
internal static partial class ModelScopeHubCache
{
    private const string Dot = "___", Staging = "._____temp";
    private const int MaxIdFileBytes = 4096;

    private static readonly string[] _unfinishedSuffixes = [".incomplete", ".parallel_tmp"];

    /// <summary>Returns ORG/MODEL for a model's folder, given as an absolute path; null for any other folder.</summary>
    public static string? FindName(string folder)
    {
        if (Validate(ReadId(Path.Combine(folder, ".mdl"))) is { } recorded) return recorded;
        if (SnapshotRegex().Match(folder) is { Success: true } snapshot)
            return Validate($"{snapshot.Groups[1].Value}/{snapshot.Groups[2].Value}");
        // Downloads to a folder of the user's choice also have .msc, but their path says nothing about the name.
        var isCache = DefaultCacheRegex().IsMatch(folder)
            || (Path.GetFileName(folder).Contains(Dot, StringComparison.Ordinal)
                && File.Exists(Path.Combine(folder, ".msc")));
        return isCache ? Validate(GetLastTwoSegments(folder).Replace(Dot, ".", StringComparison.Ordinal)) : null;
    }

    /// <summary>Lists the paths of a model's files whose download has not finished.</summary>
    public static IEnumerable<string> ListUnfinished(string folder)
    {
        var partial = ListFiles(folder).Where(path => _unfinishedSuffixes.Contains(Path.GetExtension(path)))
            .Select(path => Path.ChangeExtension(path, null));
        var staged = ListFiles(Path.Combine(folder, Staging))
            .Concat(ListFiles(Path.GetFullPath(Path.Combine(folder, "../..", Staging, GetLastTwoSegments(folder)))));
        return partial.Concat(staged).Where(path => !File.Exists(Path.Combine(folder, path)))
            .Order(StringComparer.Ordinal);
    }

    private static IEnumerable<string> ListFiles(string folder) => !Directory.Exists(folder) ? []
        : Directory.EnumerateFiles(folder, "*", new EnumerationOptions { RecurseSubdirectories = true })
            .Select(path => Path.GetRelativePath(folder, path));

    private static string GetLastTwoSegments(string folder) => string.Join('/', folder.Split('/').TakeLast(2));

    /// <summary>Reads the value from a pickle of {"id": "ORG/MODEL"} without interpreting it; empty if none.</summary>
    private static string ReadId(string path)
    {
        var pickle = Encoding.Latin1.GetString(BoundedFileReader.ReadStart(path, MaxIdFileBytes));
        var value = IdRegex().Match(pickle).Groups[1].Value;
        // A pickled string has a one-byte length after 0x8C, or a four-byte little-endian length after 'X'.
        return value.Length == 0 ? "" : string.Concat(value.Skip(value[0] == 'X' ? 5 : 2).Take(value[1]));
    }

    private static string? Validate(string name) =>
        !name.Contains("--", StringComparison.Ordinal)
            && ModelName.Parse(name, out _) is { Organisation: not ("hub" or "models" or "datasets" or "temp") } valid
            ? valid.ToString() : null;

    [GeneratedRegex(@"id(?:\x94|q.)?([\x8CX].+)", RegexOptions.Singleline)]
    private static partial Regex IdRegex();

    [GeneratedRegex("/models/([^/]+?)--([^/]+)/snapshots/[^/]+$")]
    private static partial Regex SnapshotRegex();

    [GeneratedRegex(@"/\.cache/modelscope/(hub/)?(models/)?[^/]+/[^/]+$")]
    private static partial Regex DefaultCacheRegex();
}
