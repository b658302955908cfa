using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Swarm;

/// <summary>The view of now. It is made when somebody looks, not with every record: the planner looks each
/// minute.</summary>
internal sealed class CurrentView(SwarmViewBuilder views, LivenessState liveness, Watch watch)
{
    private SwarmView? _view;
    private long _liveness = -1;

    /// <summary>The view; to be asked for only once the charter is known.</summary>
    public SwarmView Get()
    {
        if (_view?.Version == views.Version && _liveness == liveness.Version) return _view;
        _liveness = liveness.Version;
        return _view = views.Build(AbsentSinceMs, liveness.Doubted)!;
    }

    /// <summary>Since when (monotonic) a node is absent, or null while it is present.</summary>
    public long? AbsentSinceMs(NodeId node) =>
        liveness.Doubted.Contains(node) ? liveness.AbsentSinceMs(node, watch.MonitorsOf(node)) : null;
}
