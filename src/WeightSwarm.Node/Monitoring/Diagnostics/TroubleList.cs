using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// All that is wrong with this node now. A trouble is there for as long as its source sees its cause, and no longer;
/// kept is only since when. May be used from any thread.
/// </summary>
internal sealed class TroubleList(IEnumerable<ITroubleSource> sources, Clock clock)
{
    private readonly Lock _lock = new();
    private Dictionary<(string Kind, string About), long> _since = [];

    /// <summary>Looks at everything; the gravest come first, and of those the oldest.</summary>
    public async Task<IReadOnlyList<Trouble>> LookAsync(CancellationToken cancellation)
    {
        var found = new List<Trouble>();
        foreach (var source in sources) found.AddRange(await source.LookAsync(cancellation));
        return [.. Dated(found).OrderByDescending(t => t.Kind.Gravity).ThenBy(t => t.SinceMs)
            .ThenBy(t => t.Kind.Name, StringComparer.Ordinal).ThenBy(t => t.About, StringComparer.Ordinal)];
    }

    private List<Trouble> Dated(List<Trouble> found)
    {
        var now = clock.Now.UnixMs;
        lock (_lock)
        {
            var dated = found.DistinctBy(KeyOf).Select(trouble => trouble.SinceMs > 0 ? trouble
                : trouble with { SinceMs = _since.GetValueOrDefault(KeyOf(trouble), now) }).ToList();
            _since = dated.ToDictionary(KeyOf, trouble => trouble.SinceMs);
            return dated;
        }
    }

    private static (string Kind, string About) KeyOf(Trouble trouble) => (trouble.Kind.Name, trouble.About);
}
