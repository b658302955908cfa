using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// Tracks how much of a fetch's data has reached the disk. Writes go to the page cache and reach the disk on a flush or
/// after 30 seconds, as on Linux (vm.dirty_expire_centisecs). Killing the process loses nothing. A power cut loses
/// newer writes, some of them torn: partly written, in any order.
/// </summary>
internal sealed class WriteBack(long onDisk)
{
    private const long AgeMs = 30_000;

    private readonly Queue<(long AtMs, long Bytes)> _dirty = new();
    private long _written = onDisk, _onDisk = onDisk;

    /// <summary>Records the total number of bytes written so far.</summary>
    public void RecordWrite(long nowMs, long bytes)
    {
        _written = bytes;
        _dirty.Enqueue((nowMs, bytes));
        ExpireOld(nowMs);
    }

    /// <summary>Bytes handed to the kernel.</summary>
    public long Written => _written;

    /// <summary>Returns the valid bytes after a power cut: those on disk plus a random share of the rest.</summary>
    public long GetSurvivingBytes(long nowMs, SplitMix64 random)
    {
        ExpireOld(nowMs);
        return _onDisk + random.NextBelow(_written - _onDisk + 1);
    }

    private void ExpireOld(long nowMs)
    {
        while (_dirty.TryPeek(out var oldest) && nowMs - oldest.AtMs >= AgeMs) _onDisk = _dirty.Dequeue().Bytes;
    }
}

/// <summary>
/// The cache of a disk that lies about flushing: flushed writes can be lost in a power cut for some minutes.
/// </summary>
internal sealed class LyingCache
{
    private const long AgeMs = 5 * 60_000;

    private readonly Queue<(long AtMs, Action Undo)> _pending = new();

    /// <summary>Returns the number of writes that can still be lost.</summary>
    public int Count(long nowMs)
    {
        ExpireOld(nowMs);
        return _pending.Count;
    }

    /// <summary>Records an acknowledged write and the action that undoes it.</summary>
    public void Add(long nowMs, Action undo)
    {
        ExpireOld(nowMs);
        _pending.Enqueue((nowMs, undo));
    }

    /// <summary>Simulates a power cut that loses each write independently.</summary>
    public void LoseAny(long nowMs, SplitMix64 random)
    {
        ExpireOld(nowMs);
        foreach (var (_, undo) in _pending)
            if (random.NextBelow(2) == 0)
                undo();
        _pending.Clear();
    }

    /// <summary>
    /// Simulates a power cut that loses all writes after a random point, like a log read up to its first gap. The
    /// newest write is undone first.
    /// </summary>
    public void LoseTail(long nowMs, SplitMix64 random)
    {
        ExpireOld(nowMs);
        var kept = (int)random.NextBelow(_pending.Count + 1);
        foreach (var (_, undo) in _pending.Skip(kept).Reverse()) undo();
        _pending.Clear();
    }

    private void ExpireOld(long nowMs)
    {
        while (_pending.TryPeek(out var oldest) && nowMs - oldest.AtMs >= AgeMs) _pending.Dequeue();
    }
}
