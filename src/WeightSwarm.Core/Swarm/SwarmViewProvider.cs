using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Builds this node's view of the network on demand rather than for every record received, since the planner reads it
/// only once a minute.
/// </summary>
internal sealed class SwarmViewProvider(SwarmViewBuilder views, LivenessState liveness, FailureDetector detector)
{
    private SwarmView? _view;
    private long _liveness = -1;

    /// <summary>Returns the current view of the network. The network rules must have been received.</summary>
    public SwarmView Get()
    {
        if (_view?.Version == views.Version && _liveness == liveness.Version) return _view;
        _liveness = liveness.Version;
        return _view = views.Build(GetAbsentSinceMs, liveness.Suspects)!;
    }

    /// <summary>Returns the monotonic time at which a node became unreachable, or null if it is reachable.</summary>
    public long? GetAbsentSinceMs(NodeId node) =>
        liveness.Suspects.Contains(node) ? liveness.GetAbsentSinceMs(node, detector.GetMonitors(node)) : null;
}
