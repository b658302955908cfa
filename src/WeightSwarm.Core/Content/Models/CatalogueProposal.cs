using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// A request to add a model to the catalogue, from a node that stores the model but is not a curator (a key allowed to
/// add models). The note may be empty. The time is in Unix milliseconds by the proposer's clock. The rejection reason
/// is null unless rejected.
/// </summary>
public sealed record CatalogueProposal(
    NodeId Proposer, CatalogueEntry Entry, string Note, long ProposedMs, string? RejectionReason)
{
    /// <summary>Maximum number of models that one node may have proposed at a time. Older ones are ignored.</summary>
    public const int MaxPerProposer = 16;

    /// <summary>Maximum number of other nodes' proposals that a node stores.</summary>
    public const int MaxPerNetwork = 256;

    /// <summary>
    /// Returns the entry that accepting at a Unix time would sign. With a manifest, its hazards include those that the
    /// file names imply, whatever the proposer declared.
    /// </summary>
    public CatalogueEntry ToAcceptedEntry(long nowMs, Manifest? manifest = null)
    {
        // The curator reviews only the model's own name, and a time in the future would fix a branch for ever.
        var seen = Entry.Aliases.WithTimes(one => Math.Min(one.SeenMs, nowMs));
        var aliases = ModelAliases.Create(seen.Refs, [], seen.IsOffMain, [], seen.Torrents);
        var entry = Entry with { Aliases = aliases, Attachments = [] };
        var facts = entry.WeightMetadata ?? new ModelWeightMetadata();
        var hazards = ModelSafetyLabels.AddImplied(facts.Hazards, manifest?.Files.Select(file => file.Path) ?? []);
        return hazards == facts.Hazards ? entry : entry with { WeightMetadata = facts with { Hazards = hazards } };
    }
}
