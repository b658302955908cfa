using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>Adds <see cref="ModelAliases"/> to a model that is already in the catalogue.</summary>
public sealed class ModelAliasRecorder(
    SigningKeySelector keys, CatalogueService catalogue, CommitCurator commits, SwarmHandle swarm)
{
    /// <summary>
    /// Adds any new aliases to a catalogue entry and re-signs it. Returns the current entry, and a note if a requested
    /// alias could not be recorded. <paramref name="isRequested"/> means that the user asked for the aliases by adding
    /// the model from Hugging Face. Only then does the network's founder re-sign an entry written by a curator, because
    /// the curator can no longer withdraw it afterwards.
    /// </summary>
    public async Task<(ModelCommit Commit, string Note)> RecordAsync(
        ModelCommit commit, ModelAliases seen, bool isRequested, CancellationToken cancellation)
    {
        var recorded = await RecordOnCommitAsync(commit, seen, isRequested, cancellation);
        var names = seen.Names.Remove(commit.Entry.Model, StringComparer.OrdinalIgnoreCase);
        if (!commit.IsAttached || names.IsEmpty) return recorded;
        // Only an entry has former names, which apply to all of its commits.
        var (_, note) = await RecordOnCommitAsync(
            recorded.Commit.Entry.FirstCommit, ModelAliases.Create([], names), isRequested, cancellation);
        return note.Length == 0 ? recorded : (recorded.Commit, note);
    }

    private async Task<(ModelCommit Commit, string Note)> RecordOnCommitAsync(
        ModelCommit commit, ModelAliases seen, bool isRequested, CancellationToken cancellation)
    {
        // Adding a commit again by its id must not take main from an entry that has been answering for it.
        if (seen.Refs.IsEmpty) seen = seen with { IsOffMain = false };
        if (commit.IsAttached) seen = ModelAliases.Create(seen.Refs, [], seen.IsOffMain);
        foreach (var one in seen.Commits) await swarm.CheckNotSubstituteAsync(one.Model, one.Commit, cancellation);
        var (isNew, unknown) = Compare((await swarm.RequireSnapshotAsync(cancellation)).View, commit, seen);
        if (!isNew) return (commit, "");
        if (!isRequested) unknown = null;
        using var key = keys.FindForModel(commit.Model);
        var isAuthor = key is not null && await catalogue.IsAuthorAsync(key, commit.Entry, cancellation);
        var founderTakesOver = key is { Curator: null } && unknown is not null;
        var maySign = isAuthor || founderTakesOver;
        if (key is null || !maySign) return (commit, unknown is null ? "" : FormatNote(unknown));
        if (key.Curator is { } curator && seen.Commits.Except(seen.LimitToScope(curator.Scope).Commits).Any())
            return (commit, unknown is null ? "" : FormatNote(unknown));
        if (commit.Attachment is { } attached)
            return (await commits.AttachAsync(commit.Entry, attached with { Aliases = seen }, cancellation), "");
        var updated = await catalogue.AmendAsync(
            key, commit.ModelId, current => current with { Aliases = current.Aliases.Add(seen) }, cancellation);
        return (updated?.FirstCommit ?? commit, "");
    }

    /// <summary>
    /// Adds the branches, tags and former names of <paramref name="commit"/> to an entry with identical files. The
    /// entry may name a different commit. Returns the updated entry.
    /// </summary>
    public async Task<ModelCommit> RecordSameFilesAsync(
        ModelCommit entry, string commit, ModelAliases seen, CancellationToken cancellation)
    {
        var canStandIn = CanStandIn(entry, commit, await swarm.ListEntriesAsync(cancellation));
        var aliases = ModelAliases.Create(
            canStandIn ? seen.Refs : [], seen.Names,
            seen.IsOffMain && entry.Revision.StartsWith(commit, StringComparison.Ordinal));
        return (await RecordAsync(entry, aliases, isRequested: false, cancellation)).Commit;
    }

    /// <summary>
    /// Whether the branches and tags of <paramref name="commit"/> may point to an entry with identical files. They may
    /// not if the entry is one of several that each hold part of a different commit. A branch would then select the
    /// other entries too, whose files may have changed between the two commits.
    /// </summary>
    internal static bool CanStandIn(ModelCommit entry, string commit, IEnumerable<CatalogueEntry> catalogued) =>
        entry.Completeness == ModelFileSetCompleteness.Commit
            || entry.Revision.StartsWith(commit, StringComparison.Ordinal)
        || catalogued.Count(other => other.Model == entry.Model && other.FirstCommit.Id == entry.Id) <= 1;

    private static string FormatNote(string name) =>
        $"the catalogue will not list the model as {name}: only the founder or the model's curator can add a name";

    /// <summary>
    /// Returns whether any alias is new, and one alias that does not find the model yet (null if all do).
    /// </summary>
    private static (bool IsNew, string? Unknown) Compare(SwarmView? view, ModelCommit commit, ModelAliases seen)
    {
        if (view?.Find(commit.ModelId)?.Entry is not { } stored) return (false, null);
        var current = commit.IsAttached ? stored.FindCommit(commit.Model, commit.Revision) : stored.FirstCommit;
        // A commit that is only proposed carries its own aliases.
        if (current is null) return (false, null);
        var named = view.Models.Select(model => model.Entry).ListCommitsOf(current.Model);
        var refs = seen.Refs.RemoveAll(one => MainHistory.FindByRef(named, one.Name).Contains(current));
        var name = seen.Names.Where(other => !current.Aliases.HasName(other))
            .Concat(seen.Commits.Except(current.Aliases.Commits).Select(one => $"{one.Model}@{one.Commit}"))
            .Concat(seen.Torrents.Except(current.Aliases.Torrents)).FirstOrDefault();
        var isImplicitMain = MainHistory.FindMain(named).MaxBy(one => view.Find(one.ModelId)!.AddedMs)
            is { } main && CommitEntryRanking.GetKey(main) == CommitEntryRanking.GetKey(current);
        var unknown = refs.FirstOrDefault(one => !(isImplicitMain && one.Name == GitRef.Main));
        if (name is not null) return (true, name);
        var leavesMain = seen.IsOffMain && !current.Aliases.IsOffMain;
        return (!refs.IsEmpty || leavesMain, unknown is null ? null : $"{current.Model}@{unknown.Name}");
    }
}
