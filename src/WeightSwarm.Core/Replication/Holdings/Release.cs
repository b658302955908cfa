using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>The phase of a slice's release.</summary>
public enum ReleasePhase
{
    /// <summary>The release is wanted, but it is not due yet or too few other replicas are known.</summary>
    Waiting,
    /// <summary>The intent is published, and the node is waiting for it to reach the other holders.</summary>
    Announced,
    /// <summary>The other holders are being challenged.</summary>
    Collecting,
    /// <summary>The intent was withdrawn, and the release will be retried later.</summary>
    BackingOff,
}

/// <summary>Immutable state of this node's release of one slice. <see cref="ReleaseRule"/> advances it.</summary>
internal sealed record Release
{
    public required Hash256 Model { get; init; }
    public required int Slice { get; init; }
    public required ReleaseReason Reason { get; init; }
    public ReleasePhase Phase { get; init; }
    /// <summary>
    /// Monotonic time at which the phase may end (Waiting, BackingOff) or ends (Announced, Collecting).
    /// </summary>
    public required long DueMs { get; init; }
    /// <summary>This node's ticket, from <see cref="ReleasePhase.Announced"/> on.</summary>
    public ReleaseTicket Ticket { get; init; }
    /// <summary>Number of neighbours when the intent was announced.</summary>
    public int NeighboursAtStart { get; init; }
    /// <summary>
    /// Holders seen with a smaller ticket since this intent was announced. They stay excluded even if they withdraw
    /// their intent, because their earlier answers cannot be relied on.
    /// </summary>
    public ImmutableSortedSet<NodeId> Excluded { get; init; } = [];
    /// <summary>Challenge outcomes of this attempt. Holders that were not challenged have no entry.</summary>
    public ImmutableSortedDictionary<NodeId, ChallengeOutcome> Proofs { get; init; } =
        ImmutableSortedDictionary<NodeId, ChallengeOutcome>.Empty;
    /// <summary>Holders that were challenged and have not answered.</summary>
    public ImmutableSortedSet<NodeId> Challenged { get; init; } = [];
    /// <summary>Describes what the release is waiting for, or why it was last withdrawn.</summary>
    public string StatusText { get; init; } = "";

    /// <summary>Whether an intent is currently published for this release.</summary>
    public bool IsPending => Phase is ReleasePhase.Announced or ReleasePhase.Collecting;
}
