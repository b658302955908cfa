using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Planning.Allocation;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>Another node that advertises the model slice that this node wants to delete.</summary>
/// <param name="Node">The holder's id.</param>
/// <param name="Domains">The holder's failure domains. Two holders that share one count once.</param>
/// <param name="Counts">Whether the replica is online, has not failed an audit and is not being given up.</param>
/// <param name="OnProbation">Whether the holder is new or has failed too many audits.</param>
internal sealed record PeerReplica(
    NodeId Node, ImmutableArray<string> Domains, bool Counts, bool OnProbation = false)
{
    /// <summary>The monotonic time at which <see cref="OnProbation"/> ends by itself; null if it does not.</summary>
    public long? ProbationEndMs { get; init; }

    /// <inheritdoc cref="NodeView.CountsLast"/>
    public bool CountsLast { get; init; }
}

/// <summary>The inputs from which this node decides whether it may delete its replica of a model slice.</summary>
internal sealed record ReleaseInput
{
    public required int Target { get; init; }
    /// <summary>Other nodes that advertise the model slice, ordered by node id.</summary>
    public required ImmutableArray<PeerReplica> Holders { get; init; }
    /// <summary>Other nodes' announced plans to delete their replicas of the model slice.</summary>
    public ImmutableArray<AnnouncedRelease> Intents { get; init; } = [];
    /// <summary>The model's attached commits that this node may have. They leave its disks with the slices.</summary>
    public ImmutableArray<CommitGroup> Commits { get; init; } = [];

    /// <summary>Whether this node stores part of the model, will not fetch the rest, and needs the space.</summary>
    public bool IsFragment { get; init; }
    /// <summary>Whether the release makes room for the first copy of another model.</summary>
    public bool IsForFirstCopy { get; init; }
    /// <inheritdoc cref="ReleaseCandidate.IsOwnerRequested"/>
    public bool IsHandover { get; init; }
    /// <summary>Whether this node still wants to delete its replica of the model slice.</summary>
    public bool Wanted { get; init; } = true;
    /// <summary>
    /// Whether the owner's deadline for freeing space has passed, so that the model slice is deleted without proof of
    /// other replicas.
    /// </summary>
    public bool DeadlinePassed { get; init; }
    /// <summary>
    /// The number of replicas that must remain on other nodes if this one is deleted to make space for another model,
    /// on a volume that stays full, or in a network that can make no further copy; null to require the model's target.
    /// </summary>
    public int? CopiesToLeave { get; init; }
    /// <summary>
    /// The number of which a third may be on nodes on probation. That is none, if only two replicas are left. A single
    /// replica, which only a full volume or the owner's consent leaves, may be on any node.
    /// </summary>
    public int ProbationBasis => CopiesToLeave switch
    {
        1 => int.MaxValue,
        SpareCopyFinder.RescueFloor => SpareCopyFinder.RescueFloor,
        _ => Target,
    };

    /// <summary>The reason why this node may not delete any model slice now, or null if it may.</summary>
    public string? BlockedReason { get; init; }
    /// <summary>Whether fewer than half of the nodes that monitor this node are reachable.</summary>
    public bool MonitorsUnreachable { get; init; }
    public int Neighbours { get; init; }
    /// <summary>Whether this node has few enough deletions in progress to start another.</summary>
    public bool MayAnnounce { get; init; } = true;
    /// <summary>Whether few enough of this node's deletions are collecting proofs for another to start.</summary>
    public bool MayChallenge { get; init; } = true;
    /// <summary>The holders that must answer an earlier challenge before they are sent another.</summary>
    public ImmutableArray<NodeId> BusyHolders { get; init; } = [];
    /// <summary>The holders that answer slowly or not at all. A deletion waits for them only if it must.</summary>
    public ImmutableArray<NodeId> SlowHolders { get; init; } = [];
    /// <summary>Whether a holder is still proving every piece, so that a missing proof is not its failure.</summary>
    public bool IsFullProofRunning { get; init; }

    /// <summary>
    /// Returns how many replicas must exist elsewhere before this one is deleted; normally the target. Deleting a
    /// surplus replica requires <see cref="ReleaseProcedure.TrimMargin"/> more, unless this node has only a
    /// fragment of the model. When space is short, <see cref="CopiesToLeave"/> overrides the target.
    /// </summary>
    public int GetRequiredReplicas(ReleaseReason reason) =>
        reason != ReleaseReason.Trim ? CopiesToLeave ?? Target
        : Target + (IsFragment ? 0 : ReleaseProcedure.TrimMargin);

    /// <summary>
    /// Returns how many of those replicas must be on nodes that confirm each of the <see cref="Commits"/>. An owner who
    /// wants space back waits only for one.
    /// </summary>
    public int GetRequiredCommitCopies(ReleaseReason reason) =>
        reason is ReleaseReason.Trim or ReleaseReason.MakeRoom ? Math.Min(Target, GetRequiredReplicas(reason)) : 1;
}
