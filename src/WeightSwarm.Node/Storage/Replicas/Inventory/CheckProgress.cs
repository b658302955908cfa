using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.Inventory;

/// <summary>The bytes of one disk that are verified, and those that are yet to be read.</summary>
internal readonly record struct CheckedBytes(long Done, long Left);

/// <summary>Describes how far the check of the models found on disk has come, and estimates the time left.</summary>
public sealed class CheckProgress(Clock clock) : IDiagnosticSource
{
    // The point from which each disk's speed is measured.
    private Dictionary<Guid, (long AtMs, CheckedBytes Bytes)> _starts = [];

    /// <summary>The progress; null while nothing is being checked. Thread-safe.</summary>
    public Diagnostic? Note { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) => Note is { } note ? [note] : [];

    /// <summary>Updates the note. <paramref name="disks"/> is empty until the models' sizes are known.</summary>
    internal void Update(int models, IReadOnlyDictionary<Guid, CheckedBytes> disks)
    {
        var nowMs = clock.Now.MonotonicMs;
        _starts = disks.ToDictionary(
            disk => disk.Key,
            disk => _starts.TryGetValue(disk.Key, out var start) && disk.Value.Left <= start.Bytes.Left
                && disk.Value.Done >= start.Bytes.Done ? start : (nowMs, disk.Value));
        Note = models == 0 ? null : new Diagnostic(
            DiagnosticKinds.Checking, "",
            $"{Plural.Format(models, "model")} on this node's disks {(models == 1 ? "is" : "are")} being checked"
            + Describe(disks, nowMs),
            "No action is needed: each part counts as a copy once it is verified, and the rarest are read first");
    }

    private string Describe(IReadOnlyDictionary<Guid, CheckedBytes> disks, long nowMs)
    {
        var (done, left) = (disks.Values.Sum(disk => disk.Done), disks.Values.Sum(disk => disk.Left));
        if (left == 0) return "";
        var text = $": {100 * done / (done + left)}% done, {ByteSize.FormatCompact((ulong)left)} to read";
        // The disks are read at the same time.
        var times = disks.Where(disk => disk.Value.Left > 0)
            .Select(disk => EstimateMs(disk.Key, disk.Value, nowMs)).ToList();
        return times.Contains(null) ? text : $"{text}, about {DurationFormatter.FormatCompact(times.Max() ?? 0)} left";
    }

    private long? EstimateMs(Guid disk, CheckedBytes now, long nowMs)
    {
        var (startMs, start) = _starts[disk];
        // Fetches add to the first, and slices that turn out to have no data to the second.
        var read = Math.Min(now.Done - start.Done, start.Left - now.Left);
        return read > 0 ? (long)((double)now.Left / read * (nowMs - startMs)) + 1 : null;
    }
}
