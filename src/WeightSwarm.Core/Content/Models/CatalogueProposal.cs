using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// A request to add a model to the catalogue, from a node that has no curator key to add it directly.
/// </summary>
/// <param name="Proposer">The node that holds and proposes the model.</param>
/// <param name="Entry">The entry as a curator would catalogue it.</param>
/// <param name="Note">The proposer's note; may be empty.</param>
/// <param name="ProposedMs">Time of the proposal in Unix milliseconds, by the proposer's clock.</param>
/// <param name="RejectionReason">A curator's reason for rejecting it; null if not rejected.</param>
public sealed record CatalogueProposal(
    NodeId Proposer, Entry Entry, string Note, long ProposedMs, string? RejectionReason)
{
    /// <summary>Maximum number of proposals per proposer. Only the newest count.</summary>
    public const int MaxPerProposer = 16;
}
