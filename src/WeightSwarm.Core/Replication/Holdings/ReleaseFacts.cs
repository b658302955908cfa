using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>Another node that advertises the slice.</summary>
/// <param name="Node">The holder's id.</param>
/// <param name="Domains">The holder's failure domains. Two holders that share one count once.</param>
/// <param name="Counts">Whether the holder is online, not draining, and not releasing the slice for its owner.</param>
/// <param name="OnProbation">Whether the holder is new or has failed too many audits.</param>
internal sealed record ReleaseHolder(
    NodeId Node, ImmutableArray<string> Domains, bool Counts, bool OnProbation = false);

/// <summary>The inputs to the release rule: this node's current knowledge of a slice and of its own state.</summary>
internal sealed record ReleaseFacts
{
    /// <summary>Target number of replicas (N).</summary>
    public required int Target { get; init; }
    /// <summary>Other nodes that advertise the slice, ordered by node id.</summary>
    public required ImmutableArray<ReleaseHolder> Holders { get; init; }
    /// <summary>Known release intents of other nodes for the slice.</summary>
    public ImmutableArray<SliceIntent> Intents { get; init; } = [];
    /// <summary>Whether the release is still wanted.</summary>
    public bool Wanted { get; init; } = true;
    /// <summary>Whether the owner's deadline has passed, so that the slice is released without proofs.</summary>
    public bool DeadlinePassed { get; init; }
    /// <summary>The reason why this node may not release anything now, or null if it may.</summary>
    public string? BlockedReason { get; init; }
    /// <summary>Whether fewer than half of this node's monitors are reachable.</summary>
    public bool MonitorsUnreachable { get; init; }
    /// <summary>Current number of neighbours.</summary>
    public int Neighbours { get; init; }
    /// <summary>Whether this node may publish another intent.</summary>
    public bool MayAnnounce { get; init; } = true;

    /// <summary>Returns the number of replicas required elsewhere: N + h for a trim, otherwise N.</summary>
    public int GetRequiredReplicas(ReleaseReason reason) =>
        Target + (reason == ReleaseReason.Trim ? ReleaseRule.TrimMargin : 0);
}
