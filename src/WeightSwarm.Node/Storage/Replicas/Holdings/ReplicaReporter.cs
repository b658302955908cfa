using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Remembers what the protocol state machine believes about each model, and reports how the model differs from that.
/// Advertisements are always derived from the slices' states. A withdrawal is made explicitly where it must precede
/// another step.
/// </summary>
internal sealed class ReplicaReporter(
    SwarmHandle swarm, ReplicaTable table, ReplicaWorkQueue queue, ListingLookup listings)
{
    private readonly Dictionary<Hash256, Holding> _holdings = [];

    // The fetches that the planner has requested, and whose outcome it has not been told.
    private readonly Dictionary<Hash256, SortedSet<int>> _fetches = [];

    // Per model, the sequence number below which requests are stale; the default id means all models.
    private readonly Dictionary<Hash256, long> _staleBefore = [];

    /// <summary>The models whose requested fetches are waiting for the manifest and .torrent.</summary>
    public HashSet<Hash256> AwaitingMetadata { get; } = [];

    /// <summary>
    /// Reports the changes to a model's held, trashed and unavailable slices. Do not call it in the middle of a reload,
    /// when they would all seem lost.
    /// </summary>
    public void ReportHolding(Hash256 model)
    {
        var replica = FindShared(model);
        if (replica is null && !_holdings.ContainsKey(model)) return;
        var known = GetHolding(model);
        var (held, trash) = (replica?.Held ?? SliceSet.Empty, replica?.Trash ?? SliceSet.Empty);
        var (added, away) = (held.Except(known.Held), known.Unavailable.Except(held));
        var isNew = replica is not null && replica != known.Source;
        if (isNew) known.Advertisements++;

        var hasGrownInPlace = replica is { InPlace: true } && !added.IsEmpty;
        if (isNew || hasGrownInPlace)
            swarm.Post(new CoreInput.HeldSlicesReported(model, held, replica!.InPlace));
        else
            foreach (var slice in added.Slices) swarm.Post(new CoreInput.SliceVerified(model, slice));
        Withdraw(model, known.Held.Union(known.Away).Except(held).Except(away));
        if (!trash.Equals(known.Trash.Except(held))) swarm.Post(new CoreInput.TrashedSlicesChanged(model, trash));
        if (!away.Equals(known.Away))
        {
            // Only a slice that is advertised can be marked as away.
            if (!away.IsEmpty) swarm.Post(new CoreInput.HeldSlicesReported(model, away, known.IsUnavailableInPlace));
            swarm.Post(new CoreInput.UnavailableSlicesChanged(model, away));
        }
        (known.Source, known.Held, known.Trash, known.Away, known.Unavailable) = (replica, held, trash, away, away);
    }

    /// <summary>Reports a model's holding, and waits until the report has been stored and sent to peers.</summary>
    public Task CommitHoldingAsync(Hash256 model, CancellationToken stopping)
    {
        ReportHolding(model);
        return swarm.FlushAsync(stopping);
    }

    /// <summary>Reports each requested fetch that is neither running nor complete as failed.</summary>
    public void ReportFetches(Hash256 model)
    {
        if (AwaitingMetadata.Contains(model) || !_fetches.TryGetValue(model, out var requested)) return;
        foreach (var slice in requested.ToList())
        {
            var state = FindShared(model)?.Slices.ElementAtOrDefault(slice)?.State ?? SliceState.Missing;
            if (state is SliceState.Missing or SliceState.Trash) swarm.Post(new CoreInput.FetchFailed(model, slice));
            if (state is SliceState.Missing or SliceState.Trash or SliceState.Held) requested.Remove(slice);
        }
        if (requested.Count == 0) _fetches.Remove(model);
    }

    /// <summary>Stops advertising slices now, whether they were held or unavailable.</summary>
    public void Withdraw(Hash256 model, SliceSet slices)
    {
        foreach (var slice in slices.Slices) swarm.Post(new CoreInput.SliceLost(model, slice));
        if (!_holdings.TryGetValue(model, out var known)) return;
        known.Forget(slices);
        known.Unavailable = known.Unavailable.Except(slices);
    }

    /// <summary>Stops advertising all of a model now.</summary>
    public void Drop(Hash256 model)
    {
        if (_holdings.Remove(model, out var known)) GetHolding(model).Advertisements = known.Advertisements;
        table.Dirty.Add(model);
        swarm.Post(new CoreInput.ModelNoLongerServed(model));
    }

    /// <summary>Sets the slices that stay advertised but cannot be served now, as on an unplugged disk.</summary>
    public async Task SetUnavailableAsync(
        CatalogueEntry entry, SliceSet slices, bool inPlace, CancellationToken stopping)
    {
        var model = entry.ModelId;
        if (!slices.IsEmpty && !(await listings.FindAsync(model, stopping)).CanSeed(entry)) slices = SliceSet.Empty;
        if (slices.Equals(GetUnavailable(model))) return;
        var known = GetHolding(model);
        (known.Unavailable, known.IsUnavailableInPlace) = (slices, inPlace);
        table.Dirty.Add(model);
    }

    public SliceSet GetUnavailable(Hash256 model) => _holdings.GetValueOrDefault(model)?.Unavailable ?? SliceSet.Empty;

    /// <summary>Records that the planner expects the outcome of a fetch. A stale request fails at once.</summary>
    public void OnFetchRequested(Hash256 model, int slice, bool isStale)
    {
        if (isStale) swarm.Post(new CoreInput.FetchFailed(model, slice));
        else if (!_fetches.TryAdd(model, [slice])) _fetches[model].Add(slice);
        table.Dirty.Add(model);
    }

    public void OnFetchCancelled(Hash256 model, int slice) => _fetches.GetValueOrDefault(model)?.Remove(slice);

    public bool HasRequestedFetches(Hash256 model) => _fetches.ContainsKey(model);

    public List<int> ListRequestedFetches(Hash256 model) => [.. _fetches.GetValueOrDefault(model, [])];

    /// <summary>
    /// Call after handling a request to trash a slice, which the planner has already stopped advertising. If the slice
    /// is still stored, the next report advertises it again.
    /// </summary>
    public void OnReleaseHandled(Hash256 model, int slice)
    {
        var known = GetHolding(model);
        var isKept = table.GetSliceState(model, slice).Held || known.Unavailable.Contains(slice);
        table.Dirty.Add(model);
        if (!isKept && known.Advertisements > 1 && known.Held.Contains(slice)) return;
        if (isKept) known.Advertisements++;
        known.Forget(SliceSet.Create([slice]));
        known.Trash = known.Trash.With(slice);
    }

    /// <summary>Discards the fetches and deletions that have not started yet for a model (null: all models).</summary>
    public async Task DiscardRequestsAsync(Hash256? model, CancellationToken stopping)
    {
        // After this round trip, every request that the core based on earlier reports is in the queue.
        await swarm.FlushAsync(stopping);
        _staleBefore[model ?? default] = queue.NextSequence();
        foreach (var waiting in AwaitingMetadata.Where(id => model is null || id == model))
            if (_fetches.Remove(waiting, out var slices))
                foreach (var slice in slices)
                    swarm.Post(new CoreInput.FetchFailed(waiting, slice));
    }

    public bool IsStale(Hash256 model, long sequence) =>
        sequence < _staleBefore.GetValueOrDefault(model) || sequence < _staleBefore.GetValueOrDefault(default);

    private LocalReplica? FindShared(Hash256 model) =>
        table.Models.GetValueOrDefault(model) is { IsShared: true } replica ? replica : null;

    private Holding GetHolding(Hash256 model) => _holdings.GetValueOrDefault(model) ?? (_holdings[model] = new());

    /// <summary>A model's slices as the state machine knows them.</summary>
    private sealed class Holding
    {
        /// <summary>The replica that was last reported. A newly loaded one is reported in full.</summary>
        public LocalReplica? Source { get; set; }

        public SliceSet Held { get; set; } = SliceSet.Empty;

        public SliceSet Trash { get; set; } = SliceSet.Empty;

        public SliceSet Away { get; set; } = SliceSet.Empty;

        /// <summary>The slices that the next report marks as away, unless they are held by then.</summary>
        public SliceSet Unavailable { get; set; } = SliceSet.Empty;

        public bool IsUnavailableInPlace { get; set; }

        /// <summary>
        /// How often stored slices were reported anew. A second report may have crossed a queued request to delete one
        /// of them, so from then on deletions are reported too, although the planner made them.
        /// </summary>
        public int Advertisements { get; set; }

        public void Forget(SliceSet slices) => (Held, Away) = (Held.Except(slices), Away.Except(slices));
    }
}
