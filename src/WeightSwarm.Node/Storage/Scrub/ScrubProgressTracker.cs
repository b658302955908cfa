using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// Tracks when each slice was last scrubbed and how far the current reads are. Saved at most once a minute to spare the
/// disk, so a crash loses up to a minute of progress. Thread-safe.
/// </summary>
public sealed class ScrubProgressTracker(ScrubStateStore store, TimeProvider time)
{
    private static readonly TimeSpan _saveInterval = TimeSpan.FromSeconds(60);

    private readonly Lock _lock = new();
    private readonly Dictionary<(LocalModelKey Key, int Slice), long> _finished = [];
    private readonly Dictionary<LocalModelKey, ScrubCursor> _cursors =
        store.ListCursors().ToDictionary(cursor => cursor.Key);
    private long _saved = time.GetTimestamp();
    private bool _changed;

    /// <summary>Returns every verified slice with the time of its last read.</summary>
    internal IReadOnlyList<SliceScrubTime> GetReadTimes()
    {
        List<SliceScrubTime> reads = [];
        VisitReadTimes(model: null, reads.Add);
        return reads;
    }

    /// <inheritdoc cref="ScrubStateStore.VisitReadTimes"/>
    public void VisitReadTimes(Hash256? model, Action<SliceScrubTime> visit)
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        lock (_lock)
            store.VisitReadTimes(model, read => visit(
                _finished.Count > 0 && _finished.TryGetValue((read.Key, read.Slice), out var ms)
                && (ms > (read.ReadMs ?? 0) || read.ReadMs > nowMs)
                    ? read with { ReadMs = ms } : read));
    }

    /// <summary>Returns where an earlier read of the slice stopped; null to start from its beginning.</summary>
    internal ScrubCursor? GetCursor(LocalModelKey key, int slice)
    {
        lock (_lock) return _cursors.GetValueOrDefault(key) is { } cursor && cursor.Slice == slice ? cursor : null;
    }

    internal void SetCursor(ScrubCursor cursor)
    {
        lock (_lock)
        {
            _cursors[cursor.Key] = cursor;
            _changed = true;
        }
    }

    /// <summary>
    /// Records that a slice was read in full. <paramref name="startedMs"/> is when its first piece was read, or null if
    /// it was corrupt and the read does not count.
    /// </summary>
    internal void RecordFinished(LocalModelKey key, int slice, long? startedMs)
    {
        lock (_lock)
        {
            if (_cursors.GetValueOrDefault(key)?.Slice == slice) _cursors.Remove(key);
            if (startedMs is { } ms) _finished[(key, slice)] = ms;
            else _finished.Remove((key, slice));
            _changed = true;
        }
    }

    /// <summary>Saves changes if the save interval has elapsed, or if <paramref name="force"/> is set.</summary>
    internal void Save(bool force)
    {
        lock (_lock)
        {
            if (!_changed || (!force && time.GetElapsedTime(_saved) < _saveInterval)) return;
            store.Save([.. _finished.Select(e => (e.Key.Key, e.Key.Slice, e.Value))], _cursors.Values);
            _finished.Clear();
            (_changed, _saved) = (false, time.GetTimestamp());
        }
    }
}
