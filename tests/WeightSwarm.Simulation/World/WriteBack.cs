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

    private readonly Queue<(long AtMs, long Bytes)> _fresh = new();
    private long _written = onDisk, _onDisk = onDisk;

    /// <summary>Records the total number of bytes written so far.</summary>
    public void Wrote(long nowMs, long bytes)
    {
        _written = bytes;
        _fresh.Enqueue((nowMs, bytes));
        Age(nowMs);
    }

    /// <summary>Bytes handed to the kernel.</summary>
    public long Written => _written;

    /// <summary>Returns the valid bytes after a power cut: those on disk plus a random share of the rest.</summary>
    public long Torn(long nowMs, SplitMix64 random)
    {
        Age(nowMs);
        return _onDisk + random.NextBelow(_written - _onDisk + 1);
    }

    private void Age(long nowMs)
    {
        while (_fresh.TryPeek(out var oldest) && nowMs - oldest.AtMs >= AgeMs) _onDisk = _fresh.Dequeue().Bytes;
    }
}

/// <summary>
/// The cache of a disk that lies about flushing: flushed writes can be lost in a power cut for some minutes.
/// </summary>
internal sealed class LyingCache
{
    private const long AgeMs = 5 * 60_000;

    private readonly Queue<(long AtMs, Action Undo)> _said = new();

    /// <summary>Returns the number of writes that can still be lost.</summary>
    public int Count(long nowMs)
    {
        Age(nowMs);
        return _said.Count;
    }

    /// <summary>Records an acknowledged write and the action that undoes it.</summary>
    public void Said(long nowMs, Action undo)
    {
        Age(nowMs);
        _said.Enqueue((nowMs, undo));
    }

    /// <summary>Simulates a power cut that loses each write independently.</summary>
    public void LoseAny(long nowMs, SplitMix64 random)
    {
        Age(nowMs);
        foreach (var (_, undo) in _said)
            if (random.NextBelow(2) == 0)
                undo();
        _said.Clear();
    }

    /// <summary>
    /// Simulates a power cut that loses all writes after a random point, like a log read up to its first gap. The
    /// newest write is undone first.
    /// </summary>
    public void LoseEnd(long nowMs, SplitMix64 random)
    {
        Age(nowMs);
        var kept = (int)random.NextBelow(_said.Count + 1);
        foreach (var (_, undo) in _said.Skip(kept).Reverse()) undo();
        _said.Clear();
    }

    private void Age(long nowMs)
    {
        while (_said.TryPeek(out var oldest) && nowMs - oldest.AtMs >= AgeMs) _said.Dequeue();
    }
}
