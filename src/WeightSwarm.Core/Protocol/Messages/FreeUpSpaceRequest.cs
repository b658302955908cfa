using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>The reason for deleting a stored model slice.</summary>
public enum SliceDeletionReason
{
    /// <summary>The network has more replicas than its target.</summary>
    Trim,
    /// <summary>The volume has less free space than its owner asked to keep free.</summary>
    LowSpace,
    /// <summary>The disk is failing, so its model slices are handed to other nodes while still readable.</summary>
    DiskFault,
    /// <summary>The owner reduced the quota below current usage.</summary>
    Shrink,
    /// <summary>The owner is emptying (draining) a donated folder or the whole node.</summary>
    Drain,
    /// <summary>The network is full, and a model with fewer replicas gets the space.</summary>
    MakeRoom,
}

/// <summary>
/// A request to free space in one donated folder, caused by the owner or by the state of a volume. The protocol state
/// machine chooses the model slices, safest to delete first, and applies its normal safety checks before deleting them.
/// </summary>
/// <param name="Donation">The donated folder's name in reports.</param>
/// <param name="Reason">Any reason but <see cref="SliceDeletionReason.Trim"/> and
/// <see cref="SliceDeletionReason.MakeRoom"/>, which the state machine determines itself.</param>
/// <param name="Bytes">Bytes to free; <see cref="long.MaxValue"/> for everything.</param>
/// <param name="DeadlineUnixMs">Time after which slices are deleted even if no peer has proved that it has a copy;
/// null for never.</param>
/// <param name="From">The slices stored in the donated folder, by model id.</param>
public sealed record FreeUpSpaceRequest(
    string Donation, SliceDeletionReason Reason, long Bytes, long? DeadlineUnixMs,
    ImmutableSortedDictionary<Hash256, SliceSet> From);
