using System.Text.Json;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Describes missing weight files consistently wherever models are listed.</summary>
internal static class MissingText
{
    /// <summary>
    /// Returns a remark if a model has, or may have, only some of its commit's files; otherwise empty.
    /// </summary>
    public static string DescribeExtent(string extent, string name, string revision)
    {
        // A selection's revision is its commit, a plus sign and a suffix.
        var add = $"`weightswarm add {ShellText.Quote($"{name}@{revision.Split('+')[0]}")}`";
        return extent switch
        {
            "selection" => $"only some files of the commit are kept; {add} adds the whole repository",
            "unconfirmed" => $"may be missing files from the commit; {add} checks and adds them",
            _ => "",
        };
    }

    /// <summary>The label appended to a state or risk level.</summary>
    public const string IncompleteLabel = "incomplete";

    private const int MaxListed = 3;

    /// <summary>Writes "incomplete" and "missing", which lists the known file names.</summary>
    public static void Write(Utf8JsonWriter writer, MissingFiles? missing)
    {
        writer.WriteBoolean("incomplete", missing is not null);
        writer.WriteStrings("missing", missing?.Paths ?? []);
    }

    /// <summary>Appends the label to a state or risk level if files are missing.</summary>
    public static string AppendLabel(string state, MissingFiles? missing) =>
        missing is null ? state : $"{state}, {IncompleteLabel}";

    /// <summary>Returns text such as "missing: a.safetensors and 2 more".</summary>
    /// <param name="count">Number of missing files; at least 1.</param>
    /// <param name="names">The names that are known.</param>
    public static string FormatFiles(uint count, IEnumerable<string> names)
    {
        var named = names.Take(MaxListed).ToList();
        if (named.Count == 0) return $"{count} missing";
        return $"missing: {string.Join(", ", named)}{(count > named.Count ? $" and {count - named.Count} more" : "")}";
    }

    /// <summary>Writes a line about a model's missing files, if it has any.</summary>
    public static void WriteLine(TextOutput text, string name, string revision, MissingFiles? missing)
    {
        if (missing is null) return;
        text.Sentence($"{name}@{DisplayText.Abbreviate(revision)}: {IncompleteLabel}; " +
            $"{FormatFiles(missing.Count, missing.Paths)}");
    }
}
