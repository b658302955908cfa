using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Planning.Alerts;

/// <summary>The state of a model's repair, best first. An idle one could start, but has not.</summary>
internal enum RepairProgress { NotNeeded, Running, Idle, Blocked, Lost }

/// <summary>
/// Determines whether the slices that have too few copies to rely on are really being copied. Not thread-safe.
/// </summary>
internal sealed class RepairProgressChecker(PeerReachability reach, Func<ModelView, bool>? acceptsSingleCopy)
{
    private readonly PlannerNodeTable _nodes = new(reach.View, reach.Now);
    private readonly UnplaceableSliceFinder _placement = new(reach.View, reach.Now, reach.Connectivity);
    private readonly NextReplicaTimeEstimator _next = new(reach.View, reach.Now);

    public (RepairProgress Progress, PlacementFailure? Obstacle) Check(ModelView model)
    {
        var counter = new ModelReplicaCounter(_nodes, model);
        var needed = Math.Min(2, model.GetTarget(reach.View.Policy));
        var isOneEnough = acceptsSingleCopy?.Invoke(model) == true;
        (RepairProgress Progress, PlacementFailure? Obstacle) result = (RepairProgress.NotNeeded, null);
        foreach (var (slice, _) in ColocatedSliceRange.Split(model, reach.View))
        {
            var counted = counter.Count(slice, withOwnClaim: true);
            var tally = counted.Tally;
            if (tally.IsLost) return (RepairProgress.Lost, null);
            var copies = reach.CountCopies(counted);
            var enough = isOneEnough ? Math.Clamp(tally.Counts.Durable, 1, needed) : needed;
            if (result.Progress == RepairProgress.Blocked || copies.Kept >= enough) continue;
            var (obstacle, isFetching) = (_placement.Find(model, slice), tally.Counts.Claims > 0);
            var lacksSource = copies.Online + tally.Sources == 0 || obstacle is { LacksPath: true };
            bool LacksDestination() => !isFetching && !_placement.HasCandidate(model, slice);
            if (lacksSource || LacksDestination())
                result = (RepairProgress.Blocked, obstacle);
            // A node fetches a few slices at a time, so the others wait their turn.
            else if (isFetching || _next.IsQueued(model, slice)) result.Progress = RepairProgress.Running;
            else if (result.Progress == RepairProgress.NotNeeded) result.Progress = RepairProgress.Idle;
        }
        // The first fetch of a new model starts after a delay. The remaining claims have stalled, so they are ignored.
        return result.Progress == RepairProgress.Idle
            && _next.Estimate(model with { Claims = [] }) is { IsExpected: true }
            ? (RepairProgress.Running, null) : result;
    }
}
