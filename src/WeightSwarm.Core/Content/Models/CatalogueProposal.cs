using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// A request to add a model or some of its commits to the catalogue, from a node that is not a curator (a key allowed
/// to add models). The note may be empty. The time is in Unix milliseconds by the proposer's clock. The rejection
/// reason is null unless rejected.
/// </summary>
public sealed record CatalogueProposal(
    NodeId Proposer, CatalogueEntry Entry, string Note, long ProposedMs, string? RejectionReason)
{
    /// <summary>Maximum number of models that one node may have proposed at a time. Older ones are ignored.</summary>
    public const int MaxPerProposer = 16;

    /// <summary>Maximum number of other nodes' proposals that a node stores.</summary>
    public const int MaxPerNetwork = 256;

    /// <summary>
    /// Whether the model is catalogued already. <see cref="Entry"/> is then the catalogue's, with only the new commits.
    /// </summary>
    public bool AddsOnlyCommits { get; private init; }

    /// <summary>The commits that accepting would add, oldest first.</summary>
    public IEnumerable<ModelCommit> Commits => Entry.ListCommits().Skip(AddsOnlyCommits ? 1 : 0);

    /// <summary>Returns what the proposal adds to the model's entry, if any; null if that is nothing.</summary>
    public CatalogueProposal? Except(CatalogueEntry? catalogued)
    {
        if (catalogued is null) return this;
        var added = Entry.ListUncatalogued(catalogued);
        return added.IsEmpty ? null
            : this with { Entry = (catalogued with { Attachments = [] }).Attach(added), AddsOnlyCommits = true };
    }

    /// <summary>Returns the proposed commit that a reference means. A name alone means the one last on main.</summary>
    public ModelCommit FindCommit(string reference = "") =>
        ListNamed(reference).OrderBy(one => one.Aliases.FindRef(GitRef.Main)?.SeenMs).Last();

    /// <summary>Narrows a proposal of commits to those that a reference names. A model stays whole.</summary>
    public CatalogueProposal Select(string reference) => !AddsOnlyCommits ? this
        : this with { Entry = Entry with { Attachments = [.. ListNamed(reference).Select(one => one.Attachment!)] } };

    private IEnumerable<ModelCommit> ListNamed(string reference)
    {
        var untagged = ModelReference.Parse(reference).SplitTag().Reference.Format();
        var named = Commits.Intersect(ModelReferenceResolver.Resolve(untagged, new([.. Entry.ListCommits()])).Matches)
            .ToList();
        return named.Count > 0 ? named : Commits;
    }

    /// <summary>
    /// Returns the entry that accepting at a Unix time would sign. With a manifest, its hazards include those that the
    /// file names imply, whatever the proposer declared.
    /// </summary>
    public CatalogueEntry ToAcceptedEntry(long nowMs, Manifest? manifest = null)
    {
        // The curator reviews only the model's own name, and a time in the future would fix a branch for ever.
        var future = Commits.SelectMany(commit => commit.Aliases.Refs, (_, one) => one.SeenMs)
            .Where(seenMs => seenMs > nowMs).Distinct().OrderDescending().ToList();
        // Those times keep their order, which says which commit is main.
        long GetSeenMs(GitRef one) => future.IndexOf(one.SeenMs) is >= 0 and var rank ? nowMs - rank : one.SeenMs;
        var seen = Entry.Aliases.WithTimes(GetSeenMs);
        var aliases = ModelAliases.Create(seen.Refs, [], seen.IsOffMain, [], seen.Torrents);
        var commits = Entry.Attachments.Select(commit => commit with
        {
            Round = 0,
            AddedMs = Math.Min(commit.AddedMs, nowMs),
            Aliases = commit.Aliases.WithTimes(GetSeenMs),
        });
        var entry = Entry with { Aliases = aliases, Attachments = [.. commits] };
        var facts = entry.WeightMetadata ?? new ModelWeightMetadata();
        var hazards = ModelSafetyLabels.AddImplied(facts.Hazards, manifest?.Files.Select(file => file.Path) ?? []);
        return hazards == facts.Hazards ? entry : entry with { WeightMetadata = facts with { Hazards = hazards } };
    }
}
