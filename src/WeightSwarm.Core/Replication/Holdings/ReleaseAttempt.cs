using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>The phase of the procedure by which a node safely deletes its replica of a model slice.</summary>
public enum ReleasePhase
{
    /// <summary>
    /// The deletion is not announced yet, because its initial delay is running or a safety condition is not met.
    /// </summary>
    Waiting,
    /// <summary>The node has published its intent to delete, and waits for the other holders to receive it.</summary>
    Announced,
    /// <summary>The other nodes that store the model slice are being asked to prove that they have it.</summary>
    Collecting,
    /// <summary>The node withdrew its intent to delete the model slice, and will retry later.</summary>
    BackingOff,
}

/// <summary>
/// Immutable state of this node's attempt to delete one replica. <see cref="ReleaseProcedure"/> advances it.
/// </summary>
internal sealed record ReleaseAttempt
{
    public required Hash256 Model { get; init; }
    public required int Slice { get; init; }
    public required ReleaseReason Reason { get; init; }
    public ReleasePhase Phase { get; init; }
    /// <summary>Monotonic time at which <see cref="Phase"/> ends. Waiting and BackingOff may last longer.</summary>
    public required long DueMs { get; init; }
    /// <summary>
    /// The time of this node's deletion announcement, and its node id. They decide who goes first when several nodes
    /// want to delete the same model slice. Set from <see cref="ReleasePhase.Announced"/> on.
    /// </summary>
    public ReleaseTicket Ticket { get; init; }
    /// <summary>Number of overlay neighbours when this node announced its intent to delete the replica.</summary>
    public int NeighboursAtStart { get; init; }

    /// <summary>
    /// Whether one other replica was enough when the attempt was announced. A sample would miss a corrupt piece in it,
    /// and nothing would be left to repair that from.
    /// </summary>
    public bool NeedsEveryPiece { get; init; }
    /// <summary>
    /// Nodes that announced the deletion of the same slice before this node did. Their replicas do not count for the
    /// rest of this attempt, even if they withdraw: a proof from a node that meant to delete cannot be relied on.
    /// </summary>
    public ImmutableSortedSet<NodeId> Excluded { get; init; } = [];
    /// <summary>Results of asking other nodes to prove they store the model slice; no entry if not asked.</summary>
    public ImmutableSortedDictionary<NodeId, StorageChallengeOutcome> Proofs { get; init; } =
        ImmutableSortedDictionary<NodeId, StorageChallengeOutcome>.Empty;
    /// <summary>
    /// Nodes that were asked to prove that they store the model slice and have not answered. Empty in every phase but
    /// <see cref="ReleasePhase.Collecting"/>.
    /// </summary>
    public ImmutableSortedSet<NodeId> Challenged { get; init; } = [];
    /// <summary>Describes what the deletion is waiting for, or why it was last cancelled.</summary>
    public string StatusText { get; init; } = "";

    /// <summary>Whether this node's intent to delete the model slice is currently published.</summary>
    public bool IsPending => Phase is ReleasePhase.Announced or ReleasePhase.Collecting;
}
