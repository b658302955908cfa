using System.Text.Json;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>That a model lacks weight files, in the same words wherever models are listed.</summary>
internal static class MissingText
{
    /// <summary>A remark on a model that is, or may be, only part of its commit; empty for any other.</summary>
    public static string DescribeExtent(string extent, string name, string revision)
    {
        // A selection's revision is its commit, a plus sign and a suffix.
        var add = $"`weightswarm add {ShellText.Word($"{name}@{revision.Split('+')[0]}")}`";
        return extent switch
        {
            "selection" => $"only some files of the commit are kept; {add} adds the whole repository",
            "unconfirmed" => $"may lack files of the commit; {add} checks that, and adds them",
            _ => "",
        };
    }

    /// <summary>What stands beside a state or a risk.</summary>
    public const string Word = "incomplete";

    private const int MaxNamed = 3;

    /// <summary>The fields "incomplete" and "missing"; the latter has the names that are known.</summary>
    public static void Write(Utf8JsonWriter writer, MissingFiles? missing)
    {
        writer.WriteBoolean("incomplete", missing is not null);
        writer.WriteStrings("missing", missing?.Paths ?? []);
    }

    /// <summary>A state or risk, followed by the word where files lack.</summary>
    public static string Beside(string state, MissingFiles? missing) => missing is null ? state : $"{state}, {Word}";

    /// <summary>"missing: a.safetensors and 2 more".</summary>
    /// <param name="count">How many lack; at least 1.</param>
    /// <param name="names">Of those whose names are known.</param>
    public static string Files(uint count, IEnumerable<string> names)
    {
        var named = names.Take(MaxNamed).ToList();
        if (named.Count == 0) return $"{count} missing";
        return $"missing: {string.Join(", ", named)}{(count > named.Count ? $" and {count - named.Count} more" : "")}";
    }

    /// <summary>A line about one model; none where no file lacks.</summary>
    public static void Line(TextOutput text, string name, string revision, MissingFiles? missing)
    {
        if (missing is null) return;
        text.Sentence($"{name}@{Words.Brief(revision)}: {Word}; {Files(missing.Count, missing.Paths)}");
    }
}
