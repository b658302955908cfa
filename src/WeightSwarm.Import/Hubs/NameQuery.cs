using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Hubs;

/// <summary>The repository and optional commit of an <c>--anywhere</c> search.</summary>
/// <param name="Repository">ORG/MODEL or datasets/ORG/NAME.</param>
/// <param name="Commit">40 lower-case hexadecimal digits; empty to list the commits.</param>
public sealed record NameQuery(string Repository, string Commit)
{
    /// <summary>The wanted files; empty for all of the commit's.</summary>
    public ImmutableArray<FileGlob> Globs { get; init; } = [];

    /// <summary>Parses a name or a hub's URL. A branch, tag or short commit proves nothing, and is dropped.</summary>
    /// <exception cref="CommandException">The text is not a model's name.</exception>
    public static NameQuery Parse(string text) => TryParse(text) ?? throw new CommandException(
        ErrorCode.NoName,
        $"--anywhere needs a model's full name, but got '{UrlPasswordRedactor.Mask(text)}': write ORG/MODEL or " +
        "ORG/MODEL@COMMIT");

    /// <summary>Parses the name of a commit to download.</summary>
    /// <exception cref="CommandException">The text is not ORG/MODEL@COMMIT with all 40 digits.</exception>
    public static NameQuery ParseCommit(string text, ImmutableArray<FileGlob> globs)
    {
        var query = Parse(text) with { Globs = globs };
        if (query.Commit.Length == 0)
            throw new CommandException(
                ErrorCode.Ambiguous,
                $"anyone can claim the name {query.Repository}, so --anywhere needs {query.Repository}@COMMIT with " +
                $"all 40 digits; `{query.FindCommand}` lists the commits, each with its command");
        if (ModelReference.Parse(text).SplitTag().Tag is { Length: > 0 } tag)
            throw new CommandException(
                ErrorCode.Ambiguous,
                $"--anywhere takes no tag; replace ':{tag}' with --files {ShellQuoting.Quote($"*{tag}*")}");
        return query;
    }

    /// <summary>Returns the end of an error about a missing model; empty if the text is not a full name.</summary>
    public static string Suggest(string text) => TryParse(text) is { } query && IsHubName(query.Repository)
        ? $"; `{query.FindCommand}` searches other networks" : "";

    internal string FindCommand => $"weightswarm find {ShellQuoting.Quote(ToString())} --anywhere";

    /// <summary>Returns the command that restores this commit, or the given patterns of it.</summary>
    public string FormatRestoreCommand(IEnumerable<string> patterns) =>
        $"weightswarm restore {ShellQuoting.Quote(ToString())} DIR --anywhere {FormatFiles(patterns)}".TrimEnd();

    /// <summary>Returns ORG/MODEL or ORG/MODEL@COMMIT.</summary>
    public override string ToString() => new ModelReference(Repository, Commit).Format();

    internal bool Selects(string path) => Globs.IsEmpty || Globs.Any(glob => glob.Matches(path));

    /// <summary>Returns a <c>--files</c> option for each pattern.</summary>
    public static string FormatFiles(IEnumerable<string> patterns) =>
        string.Join(' ', patterns.Select(pattern => $"--files={ShellQuoting.Quote(pattern)}"));

    // Ollama's library has no commits, and only models and datasets are catalogued.
    private static bool IsHubName(string repository) =>
        repository.Split('/')[0] is not ("ollama" or "spaces" or "kernels" or "buckets" or "collections");

    private static NameQuery? TryParse(string text)
    {
        var (name, revision) = ModelReference.Parse(text).SplitTag().Reference;
        return ModelName.Parse(DatasetName.ToCatalogueName(name), out _) is null ? null
            : new NameQuery(name, GitCommitProofVerifier.GetCommitId(revision.ToLowerInvariant()) ?? "");
    }
}
