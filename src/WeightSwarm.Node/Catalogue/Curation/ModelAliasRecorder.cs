using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>Adds branches, tags and former names to a model that is already in the catalogue.</summary>
internal sealed class ModelAliasRecorder(
    SigningKeySelector keys, CatalogueService catalogue, SwarmCoreWorkQueue inbox)
{
    /// <summary>
    /// Adds aliases (branches, tags, former names) to a catalogue entry and re-signs it, if any is new. Returns the
    /// current entry and a note for the user, which is empty unless a requested alias could not be recorded.
    /// </summary>
    /// <param name="entry">The catalogued entry.</param>
    /// <param name="seen">The aliases to add.</param>
    /// <param name="isRequested">
    /// Whether the user asked for these aliases by adding the model from a hub. Only then does the founder replace a
    /// curator's entry, which that curator can afterwards no longer withdraw.
    /// </param>
    /// <param name="cancellation">Cancels the operation.</param>
    public async Task<(Entry Entry, string Note)> RecordAsync(
        Entry entry, ModelAliases seen, bool isRequested, CancellationToken cancellation)
    {
        var (isNew, unknown) = await inbox.QueryNetworkAsync(core => Compare(core, entry, seen), cancellation);
        if (!isNew) return (entry, "");
        if (!isRequested) unknown = null;
        using var key = await keys.FindForModelAsync(entry.Model, cancellation);
        var isAuthor = key is not null
            && (await catalogue.GetAuthorsAsync(entry, cancellation)).Contains(key.Author.Id);
        if (key is null || !isAuthor && (key.Curator is not null || unknown is null))
            return (entry, unknown is null ? "" : FormatNote(unknown));
        var updated = await catalogue.UpdateAsync(
            key, entry.ModelId, current => current with { Aliases = current.Aliases.Add(seen) }, cancellation);
        return (updated ?? entry, "");
    }

    /// <summary>
    /// Adds a downloaded commit's branches, tags and former names to the catalogue entry that has the same files,
    /// possibly under another commit. Returns the current entry.
    /// </summary>
    public async Task<Entry> RecordSameFilesAsync(
        Entry entry, string commit, ModelAliases seen, CancellationToken cancellation)
    {
        var canStandIn = await inbox.QueryNetworkAsync(
            core => CanStandIn(entry, commit, (core.View?.Models ?? []).Select(model => model.Entry)), cancellation);
        var aliases = canStandIn ? seen : ModelAliases.Create([], seen.Names);
        return (await RecordAsync(entry, aliases, isRequested: false, cancellation)).Entry;
    }

    /// <summary>
    /// Whether a commit's branch and tag names may point to a catalogue entry that has the same files. False if the
    /// entry is one of several that each cover part of a different commit. The names would then also resolve to those
    /// other entries, whose files may differ between the two commits.
    /// </summary>
    internal static bool CanStandIn(Entry entry, string commit, IEnumerable<Entry> catalogued) =>
        entry.Extent == GitCommitFileCoverage.Commit || entry.Revision.StartsWith(commit, StringComparison.Ordinal)
        || ModelReferenceResolver.SelectSameRevision(catalogued, entry).Length <= 1;

    private static string FormatNote(string name) =>
        $"the name {name} was not recorded: only the founder or the curator who added the model can do that";

    /// <summary>
    /// Compares aliases (branches, tags, former names) with those of a catalogue entry. Returns whether any is new, and
    /// one name that does not resolve to the model yet, if there is one.
    /// </summary>
    private static (bool IsNew, string? Unknown) Compare(SwarmCore core, Entry entry, ModelAliases seen)
    {
        if (core.View?.Find(entry.ModelId)?.Entry is not { } current) return (false, null);
        var revisions = core.View.Models.Where(model => model.Entry.Model == current.Model).ToList();
        List<Entry> entries = [.. revisions.Select(model => model.Entry)];
        var refs = seen.Refs.RemoveAll(one => ModelReferenceResolver.FindByRef(entries, one.Name).Contains(current));
        var name = seen.Names.FirstOrDefault(other => !current.Aliases.HasName(other));
        var isImplicitMain = ModelReferenceResolver.FindByRef(entries, GitRef.Main).IsEmpty && ModelReferenceResolver
            .SelectSameRevision(entries, revisions.MaxBy(model => model.AddedMs)!.Entry).Contains(current);
        var unknown = refs.FirstOrDefault(one => !(isImplicitMain && one.Name == GitRef.Main));
        if (name is not null) return (true, name);
        return (!refs.IsEmpty, unknown is null ? null : $"{current.Model}@{unknown.Name}");
    }
}
