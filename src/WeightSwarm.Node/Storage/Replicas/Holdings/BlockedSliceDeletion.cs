using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Slices whose space the owner wants back, but whose deletion needs an explicit command.</summary>
internal sealed record BlockedSliceDeletion(SliceDeletionReason Reason, SliceSet Slices);
