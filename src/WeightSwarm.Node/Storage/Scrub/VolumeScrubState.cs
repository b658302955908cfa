namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// The scrub state of one volume: the slices to read now, the current read, and when the next read may start.
/// </summary>
internal sealed class VolumeScrubState
{
    private PriorityQueue<(StoredModel Model, SliceToScrub Item), (long DueMs, int Order)> _ready = new();
    private bool _keepsReading;

    /// <summary>The size of all slices on the volume, whether due or not.</summary>
    public long Bytes { get; private set; }

    public bool IsSuspect { get; set; }

    public SliceVerifier? Reading { get; set; }

    /// <summary>When the slice being read was due for scrubbing, in Unix milliseconds.</summary>
    public long DueMs { get; set; }

    /// <summary>The earliest time for the next read, in monotonic milliseconds.</summary>
    public long NotBeforeMs { get; set; }

    /// <summary>
    /// Whether this volume needs no scrubbing until the next daily run: no slice is being read or queued, and no damage
    /// is suspected.
    /// </summary>
    public bool IsIdle => Reading is null && _ready.Count == 0 && !IsSuspect;

    /// <summary>
    /// Clears the volume's scrub queue in order to rebuild it. Call <see cref="Add"/> for each slice, then
    /// <see cref="EndListing"/>.
    /// </summary>
    public void StartListing() => (_ready, _keepsReading, Bytes, IsSuspect) = (new(), false, 0, false);

    /// <summary>Adds a slice's size to <see cref="Bytes"/>, and queues the slice if it has a due time.</summary>
    public void Add(StoredModel model, SliceToScrub item, long? dueMs)
    {
        Bytes += item.Bytes;
        if (Reading is { } at && at.Slice == item.Slice && at.Model.Key == model.Key)
        {
            // A slice that has become suspect during the read is read again from its beginning.
            _keepsReading = !model.Suspect.Contains(at.Slice) || at.Model.Suspect.Contains(at.Slice)
                || !at.Finding.Bad.IsEmpty;
            if (_keepsReading) return;
        }
        if (dueMs is { } due) _ready.Enqueue((model, item), (due, _ready.Count));
    }

    /// <summary>
    /// Finishes rebuilding the scrub queue. Abandons the current read if its slice is gone, or has come under suspicion
    /// and must be read again from its start.
    /// </summary>
    public void EndListing()
    {
        if (!_keepsReading) Reading = null;
    }

    /// <summary>Removes and returns the slice that was due first, or else added first; null if none is left.</summary>
    public (StoredModel Model, SliceToScrub Item, long DueMs)? TakeNext() =>
        _ready.TryDequeue(out var next, out var rank) ? (next.Model, next.Item, rank.DueMs) : null;
}
