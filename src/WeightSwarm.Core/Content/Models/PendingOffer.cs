namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// A local model that this node's owner has offered for the catalogue. The node keeps the submission even after the
/// gossip records that announce it expire.
/// </summary>
/// <param name="Entry">The entry to propose or to catalogue.</param>
/// <param name="OfferedMs">When the owner offered it, in Unix milliseconds.</param>
/// <param name="OverridesMs">Rejections and withdrawals of the model up to this time (Unix milliseconds) are ignored,
/// because the owner had already seen them when offering it.</param>
/// <param name="RejectionReason">A curator's reason for rejecting it; null while it is pending.</param>
public sealed record PendingOffer(
    CatalogueEntry Entry, long OfferedMs, long OverridesMs = 0, string? RejectionReason = null);
