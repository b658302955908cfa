using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// A request to add a model to the catalogue, from a node that holds it but has no curator key. The note may be empty,
/// the time is in Unix milliseconds by the proposer's clock, and the rejection reason is null unless a curator rejected
/// it.
/// </summary>
public sealed record CatalogueProposal(
    NodeId Proposer, Entry Entry, string Note, long ProposedMs, string? RejectionReason)
{
    /// <summary>Maximum number of proposals per proposer. Only the newest count.</summary>
    public const int MaxPerProposer = 16;
}
