namespace WeightSwarm.Core.Common.Policies;

/// <summary>The rule that decides whether two replicas are independent.</summary>
public enum FailureDomainRule
{
    /// <summary>Counts at most one replica per operator, site and subnet (/24 or /48).</summary>
    Subnet = 0,
    /// <summary>Counts every node's replica as independent. Intended for LANs and loopback.</summary>
    Node = 1,
}

/// <summary>
/// The replication policy in the network rules. <c>Copies</c> is the target number of replicas of each model slice (1
/// to 64), and <c>SliceBytes</c> the target slice size (1 MiB to 1 TiB).
/// </summary>
public sealed record ReplicationPolicy(int Copies, TimingProfile Timings, FailureDomainRule Domains, long SliceBytes)
{
    /// <summary>Whether the network's torrents stay off the public DHT, peer exchange and local discovery.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>Whether a full node may delete well-replicated slices to store under-replicated ones.</summary>
    public bool RebalancesWhenFull { get; init; }

    /// <summary>
    /// Whether <see cref="RebalancesWhenFull"/> may leave only two replicas, to give a slice with one a second.
    /// </summary>
    public bool RescuesSingleCopies { get; init; }

    /// <summary>The replicas that a handover leaves when the network cannot meet the target.</summary>
    internal const int HandoverFloor = 2;

    /// <summary>The fewest replicas that making room leaves, except in a rescue: half the target, or three.</summary>
    public int RebalanceFloor => Math.Max(3, (Copies + 1) / 2);

    /// <summary>Whether replicas count only on members that the founder or a curator has approved.</summary>
    public bool RequiresApproval { get; init; }

    /// <summary>The default: five replicas, production timings, one replica per subnet, 1 GiB slices.</summary>
    public static ReplicationPolicy Default { get; } = new(5, TimingProfile.Real, FailureDomainRule.Subnet, 1L << 30);
}
