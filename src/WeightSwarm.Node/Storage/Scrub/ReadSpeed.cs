using System.Collections.Concurrent;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// How fast disks give what is read of them anyway, as the scrub and `verify` find it: no disk is woken for it. May be
/// used from any thread.
/// </summary>
internal sealed class ReadSpeed
{
    // Small pieces measure how long a disk takes to find them. What was read long ago fades.
    private const long LeastBytes = 1 << 20, EnoughBytes = 16 << 20, FadeBytes = 256 << 20;

    private readonly ConcurrentDictionary<string, (long Bytes, long Ms)> _read = new(StringComparer.Ordinal);

    /// <summary>Of each folder of which enough was read: its donation, or the owner's own.</summary>
    public IEnumerable<(string Folder, long BytesPerSecond)> All => _read.Where(read => read.Value.Bytes >= EnoughBytes)
        .Select(read => (read.Key, read.Value.Bytes * 1000 / Math.Max(1, read.Value.Ms)));

    /// <summary>A piece was read.</summary>
    /// <param name="model">Whose it is.</param>
    /// <param name="bytes">Of the piece.</param>
    /// <param name="ms">How long that took.</param>
    public void Add(HeldModel model, long bytes, long ms)
    {
        // A donation has a folder for each model in a folder for all of them.
        var donation = model.InPlace ? null : Path.GetDirectoryName(Path.GetDirectoryName(model.Key.Folder));
        Add(donation ?? model.Key.Folder, bytes, ms);
    }

    /// <summary>The same, of whatever lies in a folder.</summary>
    internal void Add(string folder, long bytes, long ms)
    {
        if (bytes < LeastBytes) return;
        _read.AddOrUpdate(folder, (bytes, ms), (_, sum) => sum.Bytes < FadeBytes
            ? (sum.Bytes + bytes, sum.Ms + ms) : (sum.Bytes / 2 + bytes, sum.Ms / 2 + ms));
    }
}
