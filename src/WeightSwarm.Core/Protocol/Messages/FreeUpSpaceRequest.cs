using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>The reason for deleting a stored model slice.</summary>
public enum ReleaseReason
{
    /// <summary>The network has more replicas than its target.</summary>
    Trim,
    /// <summary>The volume has less free space than its owner asked to keep free.</summary>
    LowSpace,
    /// <summary>The disk is failing, so its data is handed to other nodes before it becomes unreadable.</summary>
    DiskFault,
    /// <summary>The owner reduced the quota below current usage.</summary>
    Shrink,
    /// <summary>The owner is emptying (draining) a donated folder or the whole node.</summary>
    Drain,
    /// <summary>
    /// The network is full, and the slice's space is needed for another model that has fewer replicas.
    /// </summary>
    MakeRoom,
}

/// <summary>
/// A request to free space in one donated folder. The protocol state machine chooses the slices, safest to delete
/// first, and applies its normal safety checks before deleting them.
/// </summary>
/// <param name="Donation">Identifies the donated folder.</param>
/// <param name="Reason">Why the space is needed. Never <see cref="ReleaseReason.Trim"/> or
/// <see cref="ReleaseReason.MakeRoom"/>, which the state machine determines itself.</param>
/// <param name="Bytes">Bytes to free; <see cref="long.MaxValue"/> for everything.</param>
/// <param name="DeadlineUnixMs">When to delete even without proof that other replicas exist; null for never.</param>
/// <param name="From">The slices stored in the donated folder, by model id.</param>
public sealed record FreeUpSpaceRequest(
    string Donation, ReleaseReason Reason, long Bytes, long? DeadlineUnixMs,
    ImmutableSortedDictionary<Hash256, SliceSet> From)
{
    /// <summary>Whether one proved copy on another node is enough, in place of the model's target.</summary>
    public bool AcceptsOneCopy { get; init; }

    /// <summary>Whether the target must be proved even if no other node can take a further copy.</summary>
    public bool NeedsTarget { get; init; }

    /// <summary>The models that the owner agrees to leave with one copy, if no node can take a second.</summary>
    public ImmutableSortedSet<Hash256> MayLeaveOneCopy { get; init; } = [];
}
