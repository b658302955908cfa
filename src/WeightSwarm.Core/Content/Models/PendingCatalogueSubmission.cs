namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// A local model that this node's owner has asked to have added to the network's catalogue. The request is kept on this
/// node even after the gossip records that announce it expire.
/// </summary>
/// <param name="Entry">The entry to propose or to catalogue.</param>
/// <param name="OfferedMs">When the owner offered it, Unix milliseconds.</param>
/// <param name="OverridesMs">Rejections and withdrawals up to this time (Unix milliseconds) were known to the owner and
/// do not apply.</param>
/// <param name="RejectionReason">A curator's reason for rejecting it; null while it is pending.</param>
public sealed record PendingCatalogueSubmission(
    Entry Entry, long OfferedMs, long OverridesMs = 0, string? RejectionReason = null);
