using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Builds the current view on demand rather than for every record, since the planner reads it once a minute.
/// </summary>
internal sealed class CurrentView(SwarmViewBuilder views, LivenessState liveness, FailureDetector watch)
{
    private SwarmView? _view;
    private long _liveness = -1;

    /// <summary>Returns the view. The charter must be known.</summary>
    public SwarmView Get()
    {
        if (_view?.Version == views.Version && _liveness == liveness.Version) return _view;
        _liveness = liveness.Version;
        return _view = views.Build(GetAbsentSinceMs, liveness.Suspects)!;
    }

    /// <summary>Returns when (monotonic) a node became absent, or null if it is present.</summary>
    public long? GetAbsentSinceMs(NodeId node) =>
        liveness.Suspects.Contains(node) ? liveness.GetAbsentSinceMs(node, watch.GetMonitors(node)) : null;
}
