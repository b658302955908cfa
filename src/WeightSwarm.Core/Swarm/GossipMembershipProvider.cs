using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip;

namespace WeightSwarm.Core.Swarm;

/// <summary>Implements the gossip layer's membership queries, using the node records.</summary>
internal sealed class GossipMembershipProvider(
    NodeId self, MemberTable members, FailureDetector detector, StateMachineClock clock)
    : IMembershipQueries
{
    public IReadOnlyList<NodeId> OwnMonitors => detector.GetMonitors(self);

    public bool IsMember(NodeId node) => members.Contains(node);

    public bool IsAdmitted(NodeId node) => members.Admission.IsAdmitted(node);

    public bool IsOnProbation(NodeId node) => members.IsOnProbation(node, clock.Now);

    public bool HasMonitoringLink(NodeId peer) => detector.HasMonitoringLink(peer);
}
