using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Tracks the model slices that were fetched only for clients (readers) of the HTTP endpoint, and the reads in
/// progress. A slice is persistently <i>marked</i> as cache data before its fetch starts. Unmarked slices on disk are
/// treated as replicas, so losing a mark never puts data at risk.
/// </summary>
internal sealed class ReadThroughCache(CoreOutbox outbox)
{
    // For each marked slice, the sequence number of its last read.
    private readonly SortedDictionary<Hash256, ImmutableSortedDictionary<int, long>> _marks = [];
    private readonly List<SliceReadRequest> _reads = [];
    private long _sequence;
    private Hash256? _lastReadModel;

    /// <summary>The cached slices that are complete and available on disk, by model. No set is empty.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> Stored { get; private set; } =
        ImmutableSortedDictionary<Hash256, SliceSet>.Empty;

    /// <summary>The evicted slices that are not yet deleted from disk, with their sizes in bytes.</summary>
    public SortedDictionary<(Hash256 Model, int Slice), long> Erasing { get; } = [];

    /// <summary>Whether no slice is cached, being fetched into the cache or being evicted.</summary>
    public bool IsEmpty => _marks.Count == 0 && Erasing.Count == 0;

    public SliceSet GetStored(Hash256 model) => Stored.GetValueOrDefault(model, SliceSet.Empty);

    public bool HasMarks(Hash256 model) => _marks.ContainsKey(model);

    public bool IsMarked(Hash256 model, int slice) => GetMarks(model).ContainsKey(slice);

    public bool IsBeingRead(Hash256 model, int slice) => _reads.Exists(read => read.Covers(model, slice));

    /// <summary>Returns a number that is higher for a slice that was read more recently.</summary>
    public long GetLastRead(Hash256 model, int slice) => GetMarks(model).GetValueOrDefault(slice);

    public void Restore(IEnumerable<CachedSliceLruOrder> saved)
    {
        foreach (var (model, lastReads) in saved.Where(marks => !marks.LastReads.IsEmpty))
        {
            _marks[model] = lastReads;
            _sequence = Math.Max(_sequence, lastReads.Values.Max());
        }
    }

    public void Mark(Hash256 model, int slice)
    {
        if (IsMarked(model, slice)) return;
        _marks[model] = GetMarks(model).Add(slice, ++_sequence);
        Save(model);
    }

    /// <summary>Stops treating slices as cache data, without deleting them. Returns those that are on disk.</summary>
    public SliceSet Unmark(Hash256 model, IEnumerable<int> slices)
    {
        var marks = GetMarks(model);
        var removed = SliceSet.Create(slices.Where(marks.ContainsKey));
        if (removed.IsEmpty) return removed;
        var stored = SliceSet.Create(GetStored(model).Slices.Where(removed.Contains));
        OnUnavailable(model, removed);
        if (removed.Count == marks.Count) _marks.Remove(model);
        else _marks[model] = marks.RemoveRange(removed.Slices);
        Save(model);
        return stored;
    }

    public SliceSet Unmark(Hash256 model) => Unmark(model, GetMarks(model).Keys);

    /// <summary>Records that slices are on disk. Returns those that are replicas rather than cache data.</summary>
    public SliceSet OnStored(Hash256 model, SliceSet slices)
    {
        if (!_marks.TryGetValue(model, out var marks)) return slices;
        SetStored(model, GetStored(model).Slices.Concat(slices.Slices.Where(marks.ContainsKey)));
        return SliceSet.Create(slices.Slices.Where(slice => !marks.ContainsKey(slice)));
    }

    /// <summary>Records that slices are damaged or inaccessible. They remain marked as cache data.</summary>
    public void OnUnavailable(Hash256 model, SliceSet slices)
    {
        if (Stored.TryGetValue(model, out var stored)) SetStored(model, stored.Slices.Except(slices.Slices));
    }

    public void OnModelDropped(CoreInput.ModelNoLongerServed dropped)
    {
        if (dropped.IsFault) Stored = Stored.Remove(dropped.Model);
        else Unmark(dropped.Model);
    }

    public void OnReadStarted(SliceReadRequest read)
    {
        _reads.Add(read);
        var marks = GetMarks(read.Model);
        var slices = marks.Keys.Where(slice => read.Covers(read.Model, slice)).ToList();
        if (slices.Count == 0) return;
        var sequence = ++_sequence;
        _marks[read.Model] = marks.SetItems(slices.Select(slice => KeyValuePair.Create(slice, sequence)));
        // A client may send thousands of range requests for one model, and each save is a write to disk.
        if (_lastReadModel == read.Model) return;
        if (_lastReadModel is { } previous && HasMarks(previous)) Save(previous);
        _lastReadModel = read.Model;
        Save(read.Model);
    }

    public void OnReadEnded(SliceReadRequest read) => _reads.Remove(read);

    private ImmutableSortedDictionary<int, long> GetMarks(Hash256 model) =>
        _marks.GetValueOrDefault(model) ?? ImmutableSortedDictionary<int, long>.Empty;

    private void SetStored(Hash256 model, IEnumerable<int> slices) => Stored =
        SliceSet.Create(slices) is { IsEmpty: false } set ? Stored.SetItem(model, set) : Stored.Remove(model);

    private void Save(Hash256 model) =>
        outbox.Add(new CoreOutput.SaveCacheLruOrderRequest(new CachedSliceLruOrder(model, GetMarks(model))));
}
