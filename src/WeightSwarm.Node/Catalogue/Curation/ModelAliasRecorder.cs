using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>Adds branches, tags and former names to a model that is already in the catalogue.</summary>
internal sealed class ModelAliasRecorder(SigningKeySelector keys, CatalogueService catalogue, SwarmCoreWorkQueue inbox)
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
    /// Adds the branches, tags and former names of <paramref name="commit"/> to an entry with identical files. The
    /// entry may name a different commit. Returns the updated entry.
    /// </summary>
    public async Task<CatalogueEntry> RecordSameFilesAsync(
        CatalogueEntry entry, string commit, ModelAliases seen, CancellationToken cancellation)
    {
        var canStandIn = await inbox.QueryNetworkAsync(
            core => CanStandIn(entry, commit, (core.View?.Models ?? []).Select(model => model.Entry)), cancellation);
        var aliases = canStandIn ? seen : ModelAliases.Create([], seen.Names);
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
    private static (bool IsNew, string? Unknown) Compare(SwarmCore core, CatalogueEntry entry, ModelAliases seen)
    {
        if (core.View?.Find(entry.ModelId)?.Entry is not { } current) return (false, null);
        var revisions = core.View.Models.Where(model => model.Entry.Model == current.Model).ToList();
        List<CatalogueEntry> entries = [.. revisions.Select(model => model.Entry)];
        var refs = seen.Refs.RemoveAll(one => ModelReferenceResolver.FindByRef(entries, one.Name).Contains(current));
        var name = seen.Names.FirstOrDefault(other => !current.Aliases.HasName(other));
        var isImplicitMain = ModelReferenceResolver.FindByRef(entries, GitRef.Main).IsEmpty && ModelReferenceResolver
            .SelectSameRevision(entries, revisions.MaxBy(model => model.AddedMs)!.Entry).Contains(current);
        var unknown = refs.FirstOrDefault(one => !(isImplicitMain && one.Name == GitRef.Main));
        if (name is not null) return (true, name);
        return (!refs.IsEmpty, unknown is null ? null : $"{current.Model}@{unknown.Name}");
    }
}
