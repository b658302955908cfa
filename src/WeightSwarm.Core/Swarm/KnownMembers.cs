using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip;

namespace WeightSwarm.Core.Swarm;

/// <summary>Provides gossip with membership information from the node records.</summary>
internal sealed class KnownMembers(NodeId self, Members members, Watch watch, CoreTime time) : IMembers
{
    public IReadOnlyList<NodeId> OwnMonitors => watch.MonitorsOf(self);

    public bool IsMember(NodeId node) => members.Knows(node);

    public bool IsAdmitted(NodeId node) => members.Census.IsAdmitted(node);

    public bool IsYoung(NodeId node) => members.Census.YoungUntilMs(node) > time.Now.MonotonicMs;

    public bool IsTied(NodeId peer) => watch.IsTied(peer);
}
