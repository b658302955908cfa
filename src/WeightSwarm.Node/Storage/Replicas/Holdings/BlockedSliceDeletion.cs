using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Model slices that should be deleted to return disk space to the owner, but that no other node will copy first.
/// Deleting them therefore needs an explicit command.
/// </summary>
internal sealed record BlockedSliceDeletion(SliceDeletionReason Reason, SliceSet Slices);
