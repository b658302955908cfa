using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>How badly a fetch is expected to go. The default value is the best.</summary>
/// <param name="SourcesStalled">Whether every online holder has recently sent nothing to a fetch.</param>
/// <param name="ModelStalledMs">Monotonic time at which a fetch of the model was last stalled; null if none
/// was.</param>
internal readonly record struct FetchStall(bool SourcesStalled, long? ModelStalledMs) : IComparable<FetchStall>
{
    public int CompareTo(FetchStall other) =>
        (SourcesStalled, ModelStalledMs).CompareTo((other.SourcesStalled, other.ModelStalledMs));
}

/// <summary>
/// Remembers for an hour (<c>U0.MaxFetchMs</c>) which models' fetches have stalled, and on which holders, so that other
/// work goes first. A holder can be online and send nothing, for example after reaching its monthly cap. Remembering
/// only the model would try each of that holder's models in turn; remembering only the holder would let one unreadable
/// model block its others.
/// </summary>
internal sealed class FetchStallMemory
{
    private readonly SortedDictionary<Hash256, long> _models = [];
    private readonly SortedDictionary<NodeId, long> _holders = [];

    /// <summary>Forgets old stalls and records the current ones. Call at the start of a planner pass.</summary>
    public void Update(SwarmView view, LocalPlannerInput own, Instant now)
    {
        var oldestMs = now.MonotonicMs - view.Policy.Timings.U0.MaxFetchMs;
        _models.RemoveWhere((_, atMs) => atMs < oldestMs);
        _holders.RemoveWhere((_, atMs) => atMs < oldestMs);
        if (!own.TrustsView) return;
        foreach (var model in own.Stalled.Select(view.Find).OfType<ModelView>())
        {
            _models[model.Entry.ModelId] = now.MonotonicMs;
            foreach (var holder in view.GetOtherHolders(
                model, own.Fetching[model.Entry.ModelId].Slices, ReplicaAvailability.Fetchable))
                _holders[holder.Node] = now.MonotonicMs;
        }
    }

    public FetchStall Get(SwarmView view, LocalPlannerInput own, ModelView model, int slice) =>
        _models.Count == 0 ? default : new FetchStall(
            !own.Origins.Contains(model.Entry.ModelId) && view
                .GetOtherHolders(model, [slice], ReplicaAvailability.Fetchable).All(h => _holders.ContainsKey(h.Node)),
            _models.TryGetValue(model.Entry.ModelId, out var stalledMs) ? stalledMs : null);
}
