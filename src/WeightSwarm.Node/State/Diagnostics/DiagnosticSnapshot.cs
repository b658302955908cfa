using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>
/// The core's state for one round of checks, so that they all see the same moment. Each property is a copy of the one
/// in <see cref="SwarmCore"/>. Create it on the core's thread; use it on any.
/// </summary>
internal sealed class DiagnosticSnapshot(SwarmCore core, Instant now) : SwarmStatus(core)
{
    public PeerReachability? Reach { get; } = core.GetReachability(now);
    public IReadOnlyList<CatalogueProposal> Proposals { get; } = core.Proposals;
    public IEnumerable<ReplicaKey> FailedAudits { get; } = core.Audits.Failed.Keys;
    public long PeersAheadMs { get; } = core.PeersAheadMs;
    public long ClockBehindStoreMs { get; } = core.ClockBehindStoreMs;
    public string? CloneReason { get; } = core.CloneReason;
    public string? DegradedReason { get; } = core.DegradedReason;
    public bool CircuitBreakerOpen { get; } = core.CircuitBreakerOpen;
}
