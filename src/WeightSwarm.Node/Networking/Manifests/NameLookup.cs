using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>Reads the file lists that <see cref="ModelReferenceResolver"/> asks for, and reports failures.</summary>
public static class NameLookup
{
    private const int MaxConcurrentReads = 8;

    /// <summary>Resolves a name. <paramref name="read"/> returns a commit's file list, or else why it cannot.</summary>
    public static async Task<ResolvedName> ResolveAsync(
        string text, NameScope scope, ImmutableArray<FileGlob> globs,
        Func<ModelCommit, Task<(Manifest? Manifest, string Problem)>> read)
    {
        var known = new Dictionary<ModelCommit, (Manifest? Manifest, string Problem)>();
        var wanted = new HashSet<ModelCommit>();
        while (true)
        {
            var name = ModelReferenceResolver.Resolve(text, scope with { FindManifest = Find }, globs);
            // A torrent's list is enough to show that weights are missing.
            var unread = known.Where(one => one.Value.Manifest is null && !(one.Key.IsAttached && name.Commit is null));
            if (wanted.Count == 0) return name with { Unread = unread.FirstOrDefault().Value.Problem ?? "" };
            foreach (var batch in wanted.Chunk(MaxConcurrentReads))
                foreach (var (commit, result) in batch.Zip(await Task.WhenAll(batch.Select(read))))
                    known[commit] = result;
            wanted.Clear();
        }

        Manifest? Find(ModelCommit commit)
        {
            if (!known.TryGetValue(commit, out var result)) wanted.Add(commit);
            return result.Manifest;
        }
    }

    /// <summary>Falls back on an earlier commit, so that missing small files keep nobody from the weights.</summary>
    public static async Task<ModelCommit> FindAvailableAsync(ModelCommit main, Func<ModelCommit, Task<bool>> hasFiles)
    {
        foreach (var commit in MainHistory.ListFallbacks(main).SkipLast(1))
            if (await hasFiles(commit))
                return commit;
        return main.Entry.FirstCommit;
    }

    /// <summary>Returns the commit of a name whose revision exists. The hint says where its files are listed.</summary>
    /// <exception cref="CommandException">It is ambiguous, or its files are missing or unknown.</exception>
    public static ModelCommit RequireCommit(this ResolvedName name, string? hint = null)
    {
        if (!name.Rivals.IsEmpty) throw CreateAmbiguousError(name.Text, name.Rivals);
        if (name.Commit is { } commit) return commit;
        if (name.Unread.Length > 0)
            throw new CommandException(ErrorCode.NoMetainfo, name.Unread);
        var best = name.Revision!.Best;
        var patterns = name.Files.Select(glob => glob.Argument).DefaultIfEmpty(name.Text);
        var problem = name.Tag.Length > 0 ? $"the catalogue has no tag or quantisation '{name.Tag}' of {best.Model}"
            : $"no file of {best.Model} matches '{string.Join("' or '", patterns)}'";
        hint ??= $"`weightswarm show {ShellQuoting.Quote(best.ShortName)}` lists its files";
        throw new CommandException(ErrorCode.NoSuchFile, $"{problem}; {hint}");
    }

    /// <summary>Like <see cref="RequireCommit"/>, but returns every entry that the name covers.</summary>
    public static ImmutableArray<CatalogueEntry> RequireEntries(this ResolvedName name) =>
        name.Rivals.ListEntries() is [var only] ? [only]
            : name.Others.Select(other => other.Commit).Prepend(name.RequireCommit()).ListEntries();

    /// <summary>Returns the entry for a command that deletes or publishes, which never chooses for the user.</summary>
    /// <exception cref="CommandException">The name fits several entries, or only some weights of one.</exception>
    public static CatalogueEntry RequireOnlyEntry(this ResolvedName name)
    {
        var entries = name.Matches.ListEntries().DistinctBy(entry => entry.ModelId).ListFirstCommits();
        if (entries.Length > 1) throw CreateAmbiguousError(name.Text, entries);
        var entry = (entries.FirstOrDefault() ?? name.RequireCommit()).Entry;
        return !name.IsPart ? entry : throw new CommandException(
            ErrorCode.Ambiguous,
            $"'{name.Text}' is only a part of {entry.ShortName}, whose files are stored as one model; to act on " +
            $"all of them, specify {$"{entry.ModelId}"[..12]}");
    }

    /// <summary>Creates the error that lists the models that a name could mean.</summary>
    public static CommandException CreateAmbiguousError(string name, ImmutableArray<ModelCommit> found) =>
        new CommandException(
            ErrorCode.Ambiguous,
            $"'{name}' is ambiguous and matches {string.Join(", ", ModelNameHints.FormatDistinctNames(found))}; " +
            "specify one of these");
}
