using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// Presents each commit of an entry as an entry, so that names, branches and ranks follow one set of rules. Such a
/// description is only for reading files: storage and the catalogue use its <see cref="GetStored"/>.
/// </summary>
public static class EntryCommits
{
    /// <summary>Returns the entry that is signed and stored: the one that a commit is attached to, or itself.</summary>
    public static CatalogueEntry GetStored(this CatalogueEntry commit) => commit.AttachedTo ?? commit;

    /// <summary>Lists the entry itself, and then its attached commits, oldest first.</summary>
    public static IEnumerable<CatalogueEntry> ListCommits(this CatalogueEntry entry) =>
        entry.Attachments.IsEmpty ? [entry] : entry.Attachments.Select(entry.Describe).Prepend(entry);

    /// <summary>Lists the commits of all the entries.</summary>
    public static ImmutableArray<CatalogueEntry> ListCommits(this IEnumerable<CatalogueEntry> entries) =>
        [.. entries.SelectMany(ListCommits)];

    /// <summary>Returns the entries that the commits belong to, each once.</summary>
    public static ImmutableArray<CatalogueEntry> ListStored(this IEnumerable<CatalogueEntry> commits) =>
        [.. commits.Select(GetStored).Distinct<CatalogueEntry>(ReferenceEqualityComparer.Instance)];

    /// <summary>Returns the commit that was main last; the entry itself if none was.</summary>
    public static CatalogueEntry GetLatestCommit(this CatalogueEntry entry) =>
        entry.ListCommits().MaxBy(commit => commit.Aliases.FindRef(GitRef.Main)?.SeenMs ?? -1)!;

    /// <summary>Returns an entry's commit with this name and revision, or null.</summary>
    public static CatalogueEntry? FindCommit(this CatalogueEntry entry, string model, string revision) =>
        entry.ListCommits().FirstOrDefault(commit => commit.Model == model && commit.Revision == revision);

    /// <summary>Describes one attached commit.</summary>
    public static CatalogueEntry Describe(this CatalogueEntry entry, CommitAttachment attachment) => entry with
    {
        AttachedTo = entry,
        Attachment = attachment,
        Attachments = [],
        Model = attachment.Model,
        Revision = attachment.Revision,
        ProofHash = attachment.ProofHash,
        WasPublic = attachment.WasPublic,
        LicenceTag = attachment.LicenceTag ?? entry.LicenceTag,
        Aliases = attachment.Aliases,
        Bytes = attachment.Bytes,
        Files = attachment.Files,
        KeepsHiddenFiles = true,
        Completeness = ModelName.IsCommit(attachment.Revision)
            ? ModelFileSetCompleteness.Commit : ModelFileSetCompleteness.Selection,
    };

    /// <summary>
    /// Attaches commits, and adds their safety labels to the entry's. A commit that is attached already keeps its
    /// files, and can only gain branches, tags and a proof.
    /// </summary>
    public static CatalogueEntry Attach(this CatalogueEntry entry, IEnumerable<CommitAttachment> attachments)
    {
        var all = entry.Attachments.ToList();
        foreach (var added in attachments.Where(one => (one.Model, one.Revision) != (entry.Model, entry.Revision)))
        {
            var at = all.FindIndex(one => (one.Model, one.Revision) == (added.Model, added.Revision));
            if (at < 0) all.Add(added);
            else if (all[at].ManifestHash == added.ManifestHash)
                all[at] = all[at] with
                {
                    Aliases = all[at].Aliases.Add(added.Aliases),
                    ProofHash = all[at].ProofHash ?? added.ProofHash,
                    WasPublic = all[at].WasPublic || added.WasPublic,
                };
        }
        if (all.Count == 0) return entry;

        var facts = entry.WeightMetadata ?? new ModelWeightMetadata();
        var hazards = all.SelectMany(one => one.Hazards).Except(facts.Hazards).ToList();
        return entry with
        {
            Attachments = [.. all],
            WeightMetadata = hazards.Count == 0 ? entry.WeightMetadata
                : facts with { Hazards = ModelSafetyLabels.SelectHazards(facts.Hazards.Concat(hazards)) },
        };
    }

    /// <summary>Lists the attachments whose names start with a curator's scope.</summary>
    public static ImmutableArray<CommitAttachment> ListAttachmentsIn(this CatalogueEntry entry, string scope) =>
        entry.Attachments.RemoveAll(one => !one.Model.StartsWith(scope, StringComparison.Ordinal));
}
