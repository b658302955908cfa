using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>A slice selected for release.</summary>
/// <param name="Reason">The reason for the release.</param>
/// <param name="DelayMs">Delay before the intent may be announced.</param>
/// <param name="DeadlineUnixMs">Time after which the slice is released without proofs, or null for never.</param>
/// <param name="Forbidden">The reason why this slice may not be released now, or null if it may.</param>
internal sealed record ReleaseWish(ReleaseReason Reason, long DelayMs, long? DeadlineUnixMs, string? Forbidden);

/// <summary>
/// Selects the slices to release: enough to meet the owner's demands, safest first, and those that have had more than N
/// + h replicas for a week, unless their origin has changed.
/// </summary>
internal sealed class ReleaseWishes(NodeId self, ReplicationState replication, SplitMix64 random)
{
    private SortedDictionary<(Hash256 Model, int Slice), ReleaseWish> _wishes = [];
    private SortedDictionary<(Hash256 Model, int Slice), long> _surplusSince = [];
    private Policy? _policy;

    /// <summary>Whether any slice is selected, or will be once its surplus has lasted long enough.</summary>
    public bool IsWaiting => _wishes.Count > 0 || _surplusSince.Count > 0;

    /// <summary>All candidates, by model and slice.</summary>
    public IReadOnlyDictionary<(Hash256 Model, int Slice), ReleaseWish> All => _wishes;

    /// <summary>Returns the candidate for a slice, or null.</summary>
    public ReleaseWish? Of(Hash256 model, int slice) => _wishes.GetValueOrDefault((model, slice));

    /// <summary>Returns the slices whose space the owner wants back, by model.</summary>
    public SortedDictionary<Hash256, SliceSet> OfOwners() => new(_wishes
        .Where(w => w.Value.Reason != ReleaseReason.Trim).GroupBy(w => w.Key.Model)
        .ToImmutableSortedDictionary(g => g.Key, g => SliceSet.Of(g.Select(w => w.Key.Slice))));

    /// <summary>Returns the name of a reason as published in intents.</summary>
    public static string Word(ReleaseReason reason) => reason switch
    {
        ReleaseReason.Trim => "trim",
        ReleaseReason.LowSpace => "low-space",
        ReleaseReason.DiskFault => "disk-fault",
        ReleaseReason.Shrink => "shrink",
        _ => "drain",
    };

    /// <summary>Recomputes the selection. Slices selected earlier stay selected while the demand remains.</summary>
    public void Choose(
        SwarmView view, ImmutableArray<ReleaseDemand> demands, ReleaseCircumstances own, Instant now)
    {
        var reader = new ReleaseFactsReader(view, self, now);
        var before = _wishes;
        _wishes = [];
        foreach (var demand in demands) ChooseFor(demand, before, reader, view.Policy.Pace);
        ChooseTrims(view, before, reader, own, now);
    }

    private void ChooseFor(
        ReleaseDemand demand, SortedDictionary<(Hash256 Model, int Slice), ReleaseWish> before,
        ReleaseFactsReader reader, Pace pace)
    {
        var candidates = demand.From
            .SelectMany(held => held.Value.Slices.Select(slice => (Model: held.Key, Slice: slice)))
            .Where(key => replication.Releasable(key.Model).Contains(key.Slice))
            // The owner did not set this deadline, so it must not delete a model withdrawn from the catalogue.
            .Where(key => demand.Reason != ReleaseReason.LowSpace || reader.ModelOf(key.Model) is not null)
            .Select(key => (Key: key, Copies: reader.Of(key.Model, key.Slice) is { } facts
                ? ReleaseRule.Seen(facts) - facts.Target : int.MinValue))
            .OrderByDescending(c => before.TryGetValue(c.Key, out var wish) && wish.Reason == demand.Reason)
            .ThenByDescending(c => c.Copies).ThenBy(c => c.Key.Model).ThenBy(c => c.Key.Slice);
        var wanted = demand.Bytes;
        foreach (var (key, _) in candidates)
        {
            if (wanted <= 0) return;
            var bytes = reader.ModelOf(key.Model)?.Entry is { } entry && key.Slice < entry.Slices
                ? entry.SliceBytes(key.Slice) : 1;
            wanted -= Math.Min(bytes, wanted);
            var delay = before.TryGetValue(key, out var known) ? known.DelayMs : random.Below(pace.ReleaseStepMs);
            _wishes[key] = new ReleaseWish(demand.Reason, delay, demand.DeadlineUnixMs, Forbidden: null);
        }
    }

    private void ChooseTrims(
        SwarmView view, SortedDictionary<(Hash256 Model, int Slice), ReleaseWish> before,
        ReleaseFactsReader reader, ReleaseCircumstances own, Instant now)
    {
        // A change of policy restarts the wait, so that a mistake can be undone before anything is trimmed.
        var since = _policy == view.Policy ? _surplusSince : [];
        _policy = view.Policy;
        _surplusSince = [];
        foreach (var model in view.Models.Where(model => !model.Origin.HasChanged))
            foreach (var slice in replication.Releasable(model.Entry.ModelId).Slices)
            {
                var key = (model.Entry.ModelId, slice);
                if (_wishes.ContainsKey(key) || reader.Of(key.ModelId, slice) is not { } facts) continue;
                // Ignore other nodes' intents here: the tickets decide between concurrent releases.
                var surplus = ReleaseRule.Seen(facts) - facts.Needed(ReleaseReason.Trim);
                if (surplus < 0) continue;
                _surplusSince[key] = since.TryGetValue(key, out var at) && own.Forbidden is null
                    ? at : now.MonotonicMs;
                if (now.MonotonicMs - _surplusSince[key] < view.Policy.Pace.SurplusMs) continue;
                var delay = before.TryGetValue(key, out var known)
                    ? known.DelayMs : TrimDelay(view, model, slice, reader, surplus + 1);
                _wishes[key] = new ReleaseWish(
                    ReleaseReason.Trim, delay, DeadlineUnixMs: null, WhyUnsettled(model, view.Policy.Pace, now));
            }
    }

    private static string? WhyUnsettled(ModelView model, Pace pace, Instant now)
    {
        var settle = model.IsFounders ? pace.EntrySettleMs : pace.CuratorSettleMs;
        return now.UnixMs - model.ChangedMs < settle
            ? $"its catalogue entry changed less than {DurationText.FormatCompact(settle)} ago" : null;
    }

    /// <summary>
    /// Returns a delay that lets the worst-placed replicas go first: those that share a failure domain, then those last
    /// in rendezvous order. The first <paramref name="surplus"/> holders start together, and each further one a step
    /// later.
    /// </summary>
    private long TrimDelay(SwarmView view, ModelView model, int slice, ReleaseFactsReader reader, int surplus)
    {
        var key = Rendezvous.GroupKey(model.Entry, slice);
        var holders = model.Holders
            .Where(h => h.Verified.Contains(slice) && view.Nodes.ContainsKey(h.Node))
            .Select(h => view.Nodes[h.Node]).Where(n => n.Id == self || n.AbsentSinceMs is null).ToList();
        var order = holders
            .OrderByDescending(n => IsDuplicate(n, holders, reader))
            .ThenByDescending(n =>
                Rendezvous.Score(view.EpochSalt, key, n.Id, Rendezvous.Weight(n.DonatedBytes)))
            .ThenBy(n => n.Id).Select(n => n.Id).ToList();
        var slot = Math.Max(0, order.IndexOf(self) - surplus + 1);
        return slot * view.Policy.Pace.ReleaseStepMs + random.Below(view.Policy.Pace.ReleaseJitterMs);
    }

    private static bool IsDuplicate(NodeView node, List<NodeView> holders, ReleaseFactsReader reader)
    {
        var domains = reader.DomainsOf(node);
        return !domains.IsEmpty &&
            holders.Any(other => other.Id != node.Id && reader.DomainsOf(other).Any(domains.Contains));
    }
}
