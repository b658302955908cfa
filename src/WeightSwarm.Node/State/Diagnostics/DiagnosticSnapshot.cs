using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>
/// The core's state for one round of checks, so that they all see the same moment. Each property is a copy of the one
/// in <see cref="SwarmCore"/>. Create it on the core's thread; use it on any.
/// </summary>
public sealed class DiagnosticSnapshot(SwarmCore core, Instant now) : SwarmStatus(core)
{
    /// <summary>Which holders this node can reach; null without the network's rules.</summary>
    public PeerReachability? Reach { get; } = core.GetReachability(now);
    internal IReadOnlyList<CatalogueProposal> Proposals { get; } = core.Proposals;
    internal IReadOnlyList<ModelWithdrawal> Withdrawals { get; } = core.ListWithdrawals();
    internal CuratorStorageBudgetChecker Curation { get; } = core.Curation;
    internal Record? SignedCharter { get; } =
        core.FindRecord(RecordKey.Create(new NodeId(core.Network.Hash), RecordKind.Charter, []));
    internal IEnumerable<ReplicaKey> FailedAudits { get; } = core.Audits.Failed.Keys;
    internal IReadOnlyList<NodeId> LanPeers { get; } = core.ListLanPeers();
    internal long PeersAheadMs { get; } = core.PeersAheadMs;
    internal long ClockBehindStoreMs { get; } = core.ClockBehindStoreMs;
    internal string? CloneReason { get; } = core.CloneReason;
    internal string? DegradedReason { get; } = core.DegradedReason;
    internal bool CircuitBreakerOpen { get; } = core.CircuitBreakerOpen;
}
