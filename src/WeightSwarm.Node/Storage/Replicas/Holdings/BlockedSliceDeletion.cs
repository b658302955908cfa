using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Slices whose space must be freed, but which no peer will copy. Only an explicit command deletes them.
/// </summary>
internal sealed record BlockedSliceDeletion(SliceDeletionReason Reason, SliceSet Slices);
