using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>The scrub state of one volume: its slices, the current read, and when the next read may start.</summary>
internal sealed class VolumeScrubState
{
    public Dictionary<(LocalModelKey Key, int Slice), StoredModelSnapshot> Models { get; } = [];
    public List<ScrubItem> Items { get; } = [];

    public long Bytes => Items.Sum(item => item.Bytes);

    public bool IsSuspect { get; set; }

    public SliceVerifier? Reading { get; set; }

    /// <summary>When the slice being read was due for scrubbing, in Unix milliseconds.</summary>
    public long DueMs { get; set; }

    /// <summary>The earliest time for the next read, in monotonic milliseconds.</summary>
    public long NotBeforeMs { get; set; }

    /// <summary>
    /// Adds a slice. It is urgent if it is suspect or was last read before <paramref name="rereadMs"/>.
    /// </summary>
    public void Add(StoredModelSnapshot model, int slice, SliceScrubTime? read, long rereadMs)
    {
        Models[(model.Key, slice)] = model;
        var item = new ScrubItem(
            model.Key, slice, model.Content.Entry.GetSliceBytes(slice), read?.VerifiedMs ?? 0, read?.ReadMs);
        Items.Add(model.Suspect.Contains(slice) || item.LastMs < rereadMs ? item with { ReadMs = 0 } : item);
    }

    /// <summary>
    /// Abandons the current read if its slice is gone or is now suspected to be corrupt. Returns false if the volume
    /// has nothing to scrub.
    /// </summary>
    public bool Prune()
    {
        if (Reading is { } at && (!Models.TryGetValue((at.Model.Key, at.Slice), out var now)
            || now.Suspect.Contains(at.Slice) && !at.Model.Suspect.Contains(at.Slice) && at.Finding.Bad.IsEmpty))
            Reading = null;
        return Items.Count > 0;
    }

    public void MarkIntact(SliceVerifier reading)
    {
        var at = Items.FindIndex(item => item.Key == reading.Model.Key && item.Slice == reading.Slice);
        if (at >= 0) Items[at] = Items[at] with { ReadMs = reading.StartedMs };
    }

    public void Clear()
    {
        Models.Clear();
        Items.Clear();
        IsSuspect = false;
    }
}
