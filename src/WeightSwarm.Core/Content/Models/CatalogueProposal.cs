using WeightSwarm.Core.Common.Identity;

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
}
