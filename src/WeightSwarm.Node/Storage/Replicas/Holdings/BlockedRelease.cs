using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Slices that the owner wants back, and that wait for an explicit order.</summary>
internal sealed record BlockedRelease(ReleaseReason Reason, SliceSet Slices);
