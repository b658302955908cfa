using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Finds the lost models that a followed site should bring back. Not thread-safe.</summary>
public sealed class LostModelTracker(NodeStore store, FollowStore rules, Clock clock)
{
    private Dictionary<Hash256, long> _sinceMs = [];

    /// <summary>Returns their ids in hex. A model whose holders only sleep is not lost.</summary>
    internal HashSet<string> Update(SwarmSnapshot snapshot, SwarmView view)
    {
        var (now, hasSite) = (clock.Now, rules.All.Any(follower => follower.Rule.IsMirror));
        var sourceless = view.Models.RemoveAll(model => !hasSite
            || snapshot.Held.GetValueOrDefault(model.Entry.ModelId)?.Count == model.Entry.Slices
            || ModelSourceFinder.GetSlicesWithoutSource(snapshot, model.Entry.ModelId).IsEmpty);
        // Another node's disk check is only a claim, and must not delay a repair.
        view = view with { Models = sourceless, DiskChecks = [] };
        _sinceMs = sourceless.IsEmpty ? [] : ModelHealthReport.FromView(view, now).Models
            .Where(health => health.WeightsRisk == ModelLossRisk.Lost).Select(health => health.Entry.ModelId)
            .Except(store.Unshared.List())
            .ToDictionary(id => id, id => _sinceMs.GetValueOrDefault(id, now.MonotonicMs));
        // After a start, every model looks lost until the holders' records have arrived.
        return [.. _sinceMs.Where(one => now.MonotonicMs - one.Value >= view.Policy.Timings.StartupQuietMs)
            .Select(one => $"{one.Key}")];
    }
}
