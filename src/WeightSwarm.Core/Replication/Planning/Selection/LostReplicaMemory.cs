using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Remembers the models that have just lost a replica, which the view no longer shows. Such a replica often returns:
/// its holder repairs a piece, checks its disk, or renews records that have expired.
/// </summary>
internal sealed class LostReplicaMemory
{
    // By model, when the loss was noticed (monotonic).
    private readonly SortedDictionary<Hash256, long> _lostMs = [];
    private SwarmView? _view;

    /// <summary>Compares the view with that of the previous call. Call it once per planner pass.</summary>
    public void Update(SwarmView view, Instant now)
    {
        _lostMs.RemoveWhere((_, atMs) => now.MonotonicMs - atMs >= view.Policy.Timings.BelowTarget.ConfirmMs);
        foreach (var model in view.Models)
            if (_view?.Find(model.Entry.ModelId) is { } before && HasLostReplica(before, model))
                _lostMs[model.Entry.ModelId] = now.MonotonicMs;
        _view = view;
    }

    /// <summary>Whether a model may regain a replica that no node advertises now.</summary>
    public bool MayRegainReplica(Hash256 model) =>
        _lostMs.ContainsKey(model) || _view!.Unchecked.ContainsKey(model) || _view.FindChecker(model) is not null;

    private static bool HasLostReplica(ModelView before, ModelView now) => before.Holders != now.Holders
        && before.Holders.Any(holder =>
            !holder.Verified.Except(now.Holders.BinarySearch(holder.Node)?.Verified ?? SliceSet.Empty).IsEmpty);
}
