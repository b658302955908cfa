using System.Collections.Concurrent;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// Disk read speeds, measured from the reads that the scrub and <c>verify</c> do anyway, so no disk is woken for
/// it. Thread-safe.
/// </summary>
public sealed class DiskReadSpeedTracker
{
    // Small pieces are ignored because they measure seek time. Old samples decay.
    private const long MinSampleBytes = 1 << 20, MinTotalBytes = 16 << 20, DecayBytes = 256 << 20;

    private readonly ConcurrentDictionary<string, (long Bytes, long Ms)> _read = new(StringComparer.Ordinal);

    /// <summary>The read speed of each storage folder that has enough samples.</summary>
    internal IEnumerable<(string Folder, long BytesPerSecond)> All =>
        _read.Where(read => read.Value.Bytes >= MinTotalBytes)
        .Select(read => (read.Key, read.Value.Bytes * 1000 / Math.Max(1, read.Value.Ms)));

    internal void Add(StoredModel model, long bytes, long ms)
    {
        // A model's folder is two levels below its donated folder.
        var donation = model.InPlace ? null : Path.GetDirectoryName(Path.GetDirectoryName(model.Key.Folder));
        Add(donation ?? model.Key.Folder, bytes, ms);
    }

    internal void Add(string folder, long bytes, long ms)
    {
        if (bytes < MinSampleBytes) return;
        _read.AddOrUpdate(folder, (bytes, ms), (_, sum) => sum.Bytes < DecayBytes
            ? (sum.Bytes + bytes, sum.Ms + ms) : (sum.Bytes / 2 + bytes, sum.Ms / 2 + ms));
    }
}
