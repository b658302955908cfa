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
    public async Task<(CatalogueEntry Entry, string Note)> RecordAsync(
        CatalogueEntry entry, ModelAliases seen, bool isRequested, CancellationToken cancellation)
    {
        // Adding a commit again by its id must not take main from an entry that has been answering for it.
        if (seen.Refs.IsEmpty) seen = seen with { IsOffMain = false };
        if (entry.Attachment is not null) seen = ModelAliases.Create(seen.Refs, [], seen.IsOffMain);
        var (isNew, unknown) = Compare((await swarm.RequireSnapshotAsync(cancellation)).View, entry, seen);
        if (!isNew) return (entry, "");
        if (!isRequested) unknown = null;
        using var key = keys.FindForModel(entry.Model);
        var isAuthor = key is not null && await catalogue.IsAuthorAsync(key, entry, cancellation);
        var founderTakesOver = key is { Curator: null } && unknown is not null;
        var maySign = isAuthor || founderTakesOver;
        if (key is null || !maySign)
            return (entry, unknown is null ? "" : FormatNote(unknown));
        if (key.Curator is { } curator && seen.Commits.Except(seen.LimitToScope(curator.Scope).Commits).Any())
            return (entry, unknown is null ? "" : FormatNote(unknown));
        if (entry.Attachment is { } attached)
            return (await commits.AttachAsync(entry.GetStored(), attached with { Aliases = seen }, cancellation), "");
        var updated = await catalogue.AmendAsync(
            key, entry.ModelId, current => current with { Aliases = current.Aliases.Add(seen) }, cancellation);
        return (updated ?? entry, "");
    }

    /// <summary>
    /// Adds the branches, tags and former names of <paramref name="commit"/> to an entry with identical files. The
    /// entry may name a different commit. Returns the updated entry.
    /// </summary>
    public async Task<CatalogueEntry> RecordSameFilesAsync(
        CatalogueEntry entry, string commit, ModelAliases seen, CancellationToken cancellation)
    {
        var canStandIn = CanStandIn(entry, commit, await swarm.ListEntriesAsync(cancellation));
        var aliases = ModelAliases.Create(
            canStandIn ? seen.Refs : [], seen.Names,
            seen.IsOffMain && entry.Revision.StartsWith(commit, StringComparison.Ordinal));
        return (await RecordAsync(entry, aliases, isRequested: false, cancellation)).Entry;
    }

    /// <summary>
    /// Whether the branches and tags of <paramref name="commit"/> may point to an entry with identical files. They may
    /// not if the entry is one of several that each hold part of a different commit. A branch would then select the
    /// other entries too, whose files may have changed between the two commits.
    /// </summary>
    internal static bool CanStandIn(CatalogueEntry entry, string commit, IEnumerable<CatalogueEntry> catalogued) =>
        entry.Completeness == ModelFileSetCompleteness.Commit
            || entry.Revision.StartsWith(commit, StringComparison.Ordinal)
        || ModelReferenceResolver.SelectSameRevision(catalogued, entry).Length <= 1;

    private static string FormatNote(string name) =>
        $"the catalogue will not list the model as {name}: only the founder or the model's curator can add a name";

    /// <summary>
    /// Returns whether any alias is new, and one alias that does not find the model yet (null if all do).
    /// </summary>
    private static (bool IsNew, string? Unknown) Compare(SwarmView? view, CatalogueEntry entry, ModelAliases seen)
    {
        if (view?.Find(entry.ModelId)?.Entry is not { } stored) return (false, null);
        var current = entry.Attachment is null ? stored : stored.FindCommit(entry.Model, entry.Revision);
        // A commit that is only proposed carries its own aliases.
        if (current is null) return (false, null);
        var entries = view.Models.Select(model => model.Entry).ListCommits()
            .RemoveAll(one => one.Model != current.Model);
        var refs = seen.Refs.RemoveAll(one => ModelReferenceResolver.FindByRef(entries, one.Name).Contains(current));
        var name = seen.Names.Where(other => !current.Aliases.HasName(other))
            .Concat(seen.Commits.Except(current.Aliases.Commits).Select(one => $"{one.Model}@{one.Commit}"))
            .Concat(seen.Torrents.Except(current.Aliases.Torrents)).FirstOrDefault();
        var isImplicitMain = ModelReferenceResolver.FindMain(entries).MaxBy(one => view.Find(one.ModelId)!.AddedMs)
            is { } main && CommitEntryRanking.GetKey(main) == CommitEntryRanking.GetKey(current);
        var unknown = refs.FirstOrDefault(one => !(isImplicitMain && one.Name == GitRef.Main));
        if (name is not null) return (true, name);
        var leavesMain = seen.IsOffMain && !current.Aliases.IsOffMain;
        return (!refs.IsEmpty || leavesMain, unknown is null ? null : $"{current.Model}@{unknown.Name}");
    }
}
