using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Describes missing weight files consistently wherever models are listed.</summary>
internal static class MissingFilesFormatter
{
    /// <summary>
    /// Returns a notice if a model has, or may have, only some of the files in its source git commit; otherwise returns
    /// an empty string.
    /// </summary>
    public static string DescribeExtent(string extent, string name, string revision)
    {
        if (extent is not ("selection" or "unconfirmed")) return "";
        // A selection's revision is its commit, a plus sign and a suffix.
        var add = $"`weightswarm add {ShellQuoting.Quote($"{name}@{revision.Split('+')[0]}")}`";
        return extent == "selection"
            ? $"only some files of the source Git commit are kept; {add} adds the whole repository"
            : $"some files of the source Git commit may be missing; {add} checks and adds them";
    }

    /// <summary>Label appended to the state or risk level of a model that has missing files.</summary>
    public const string IncompleteLabel = "incomplete";

    private const int MaxListed = 3;

    /// <summary>Appends "incomplete" to a model's state or risk level if it has missing files.</summary>
    public static string AppendLabel(string state, MissingFiles? missing) =>
        missing is null ? state : $"{state}, {IncompleteLabel}";

    /// <summary>
    /// Returns text such as "missing: a.safetensors and 2 more" from the known names. <paramref name="count"/> is at
    /// least 1.
    /// </summary>
    public static string FormatFiles(uint count, IEnumerable<string> names)
    {
        var named = names.Take(MaxListed).ToList();
        if (named.Count == 0) return $"{count} missing";
        return $"missing: {string.Join(", ", named)}{(count > named.Count ? $" and {count - named.Count} more" : "")}";
    }

    public static void WriteLine(TextOutput text, string name, string revision, MissingFiles? missing)
    {
        if (missing is null) return;
        text.Line($"{name}@{DisplayFormatter.Abbreviate(revision)}: {IncompleteLabel}; " +
            $"{FormatFiles(missing.Count, missing.Paths)}");
    }
}
