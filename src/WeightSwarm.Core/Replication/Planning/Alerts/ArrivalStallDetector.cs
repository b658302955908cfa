using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Alerts;

/// <summary>An arriving model whose missing slices no node is fetching.</summary>
/// <param name="Model">The model.</param>
/// <param name="Arrival">What it lacks.</param>
/// <param name="State">Deferred or due.</param>
/// <param name="LackingBytes">The space that the network lacks for the model's first copy; 0 if it has enough.</param>
public sealed record StalledArrival(ModelView Model, ModelArrival Arrival, AlertState State, long LackingBytes);

/// <summary>
/// Finds the arriving models that have stalled. A view forgets a fetch that has ended, so this remembers when each
/// model last advanced or had a reason to wait. Not thread-safe.
/// </summary>
public sealed class ArrivalStallDetector
{
    private SortedDictionary<Hash256, (int Missing, long ActiveMs)> _seen = [];

    /// <summary>Observes the whole catalogue. Call it about every minute.</summary>
    public IReadOnlyList<StalledArrival> Check(PeerReachability reach)
    {
        var (view, nowMs, before) = (reach.View, reach.Now.MonotonicMs, _seen);
        _seen = [];
        List<(ModelView Model, ModelArrival Arrival)> stalled = [];
        foreach (var model in view.Models)
        {
            if (ModelArrival.Find(model) is not { IsExpected: true } arrival) continue;
            var (id, missing) = (model.Entry.ModelId, arrival.Missing.Count);
            var isIdle = before.TryGetValue(id, out var last) && last.Missing == missing && !IsUnderWay(reach, arrival);
            _seen[id] = isIdle ? last : (missing, nowMs);
            var idleMs = Math.Min(nowMs - _seen[id].ActiveMs, reach.AwakeMs);
            if (idleMs > view.Policy.Timings.FewCopies.ClaimTtlMs) stalled.Add((model, arrival));
        }
        if (stalled.Count == 0) return [];

        // Only holders check an origin, so a model that has none is not known to be hosted.
        var origins = view.Models.Where(model => model.Origin.IsHosted).Select(model => model.Entry.ModelId);
        var allocation = new SpaceAllocation(
            new PlannerNodeTable(view, reach.Now), view.Models,
            new LocalPlacementLimits { Origins = [.. origins, .. _seen.Keys] });
        var alerts = new AlertEvaluator(reach);
        return stalled.ConvertAll(one => new StalledArrival(
            one.Model, one.Arrival,
            ListTakers(view, one.Arrival).Any(node => node.IsAway && !alerts.IsOverdue(node))
                ? AlertState.Deferred : alerts.Lasting,
            allocation.Find(one.Model.Entry.ModelId) is { Unplaced.Copies: 0 } first ? first.MissingBytes : 0));
    }

    /// <summary>
    /// Whether a node is receiving a missing slice or making room for the model, or has room but is busy with another
    /// fetch or away as usual.
    /// </summary>
    private static bool IsUnderWay(PeerReachability reach, ModelArrival arrival)
    {
        var (view, id) = (reach.View, arrival.Entry.ModelId);
        var takers = ListTakers(view, arrival).ToList();
        // Fetches from an origin that sends nothing start again and again, so a new claim is no progress.
        bool IsAdvancing(FetchClaim claim) => !claim.IsDisproved && claim.ProgressPercent > 0
            && reach.Now.MonotonicMs - claim.ProgressAtMs <= view.Policy.Timings.LastCopy.ClaimTtlMs;
        return takers.Exists(node => node.IsAwayAsUsual(reach.Now))
            || view.Find(id)!.Claims.Any(claim => IsAdvancing(claim) && arrival.Missing.Contains(claim.Slice))
            || view.Models.Any(model => model.Intents.Any(intent => intent.Beneficiary == id))
            || view.Models.SelectMany(model => model.Claims).Where(IsAdvancing)
                .Any(claim => takers.Exists(node => node.Id == claim.Node));
    }

    private static IEnumerable<NodeView> ListTakers(SwarmView view, ModelArrival arrival)
    {
        var bytes = arrival.Missing.Slices.Min(arrival.Entry.GetSliceBytes);
        return view.Nodes.Values.Where(node => node is { Draining: false, AcceptsNothingNew: false }
            && node.FreeBytes >= bytes && node.Declines.FindMatchingRule(arrival.Entry) is null);
    }
}
