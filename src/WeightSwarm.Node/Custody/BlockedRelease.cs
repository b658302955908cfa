using WeightSwarm.Core;
using WeightSwarm.Core.Messages;
using WeightSwarm.Core.Models;
using WeightSwarm.Node.Models;

namespace WeightSwarm.Node.Custody;

/// <summary>Slices that the owner wants back, and that wait for an explicit order.</summary>
internal sealed record BlockedRelease(ReleaseReason Reason, SliceSet Slices);
