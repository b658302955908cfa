using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>How badly a fetch is expected to go. The default value is the best.</summary>
/// <param name="SourcesStalled">Whether every source has recently sent nothing to a fetch.</param>
/// <param name="ModelStalledMs">Monotonic time at which a fetch of the model last received nothing; null if data has
/// arrived since.</param>
internal readonly record struct FetchStall(bool SourcesStalled, long? ModelStalledMs) : IComparable<FetchStall>
{
    public int CompareTo(FetchStall other) =>
        (SourcesStalled, ModelStalledMs).CompareTo((other.SourcesStalled, other.ModelStalledMs));
}

/// <summary>
/// Remembers which models' fetches received nothing, and from which sources, so that other work goes first. An entry
/// ends when data arrives, or after an hour (<c>LastCopy.MaxFetchMs</c>). A holder can be online and send nothing, for
/// example after reaching its monthly cap. Remembering only the model would try each of that holder's models in turn;
/// remembering only the holder would let one unreadable model block its others.
/// </summary>
internal sealed class FetchStallMemory
{
    private readonly SortedDictionary<Hash256, long> _models = [], _senders = [];

    /// <summary>The models whose fetches have recently received nothing.</summary>
    public IEnumerable<Hash256> Models => _models.Keys;

    /// <summary>Forgets old stalls and records the current ones. Call at the start of a planner pass.</summary>
    public void Update(SwarmView view, LocalPlannerInput own, Instant now)
    {
        var oldestMs = now.MonotonicMs - view.Policy.Timings.LastCopy.MaxFetchMs;
        _models.RemoveWhere((_, atMs) => atMs < oldestMs);
        _senders.RemoveWhere((_, atMs) => atMs < oldestMs);
        // Stalls go last, because data from one of a model's holders does not show that the others send any.
        foreach (var (id, pace) in own.Paces.OrderBy(model => model.Value))
        {
            if (!own.TrustsView || pace == FetchPace.Unknown || view.Find(id) is not { } model) continue;
            var senders = own.Fetching.GetValueOrDefault(id, SliceSet.Empty).Slices
                .SelectMany(slice => ListSenders(view, own, model, slice));
            foreach (var sender in senders) Record(_senders, sender, pace);
            Record(_models, id, pace);
        }

        void Record(SortedDictionary<Hash256, long> stalls, Hash256 id, FetchPace pace)
        {
            if (pace >= FetchPace.Silent) stalls[id] = now.MonotonicMs;
            else stalls.Remove(id);
        }
    }

    /// <summary>Returns the source of each slice of a model. Slices with the same holders share an instance.</summary>
    public FetchSource[] GetSources(PlannerNodeTable nodes, LocalPlannerInput own, ModelView model)
    {
        var sources = new FetchSource[model.Entry.Slices];
        long? stalledMs = _models.TryGetValue(model.Entry.ModelId, out var atMs) ? atMs : null;
        var age = !nodes.IsAddition(model) ? ModelAge.Settled
            : nodes.Now.UnixMs - model.AddedMs < nodes.Timings.RecentMs ? ModelAge.FirstDay : ModelAge.Recent;
        foreach (var (first, count) in ColocatedSliceRange.Split(model with { Claims = [] }, nodes.View))
        {
            var senders = ListSenders(nodes.View, own, model, first);
            var source = new FetchSource(model.Entry.ModelId, senders.IsEmpty ? FetchSource.Unknown.Senders : senders)
            {
                ModelBytes = model.Entry.Bytes,
                Age = age,
                Stall = new FetchStall(_senders.Count > 0 && senders.All(_senders.ContainsKey), stalledMs),
            };
            Array.Fill(sources, source, first, count);
        }
        return sources;
    }

    // This includes the local node, which can restore a slice from its own trash.
    private static ImmutableArray<Hash256> ListSenders(
        SwarmView view, LocalPlannerInput own, ModelView model, int slice)
    {
        var id = model.Entry.ModelId;
        var holders = model.Holders
            .Where(holder => view.GetAvailability(id, holder, slice) >= ReplicaAvailability.Fetchable)
            .Select(holder => holder.Node.Hash);
        if (!own.Origins.Contains(id) || model.Origin.HasVanished) return [.. holders];
        var server = OriginUrl.Parse(model.Entry.Origin, out _)?.Server ?? "";
        return [.. holders, Hash256.Compute(Encoding.UTF8.GetBytes(server))];
    }
}
