using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Collects this node's current problems. A problem exists only while its source reports it; only its start time is
/// remembered. Thread-safe.
/// </summary>
internal sealed class TroubleList(IEnumerable<ITroubleSource> sources, Clock clock)
{
    private readonly Lock _lock = new();
    private Dictionary<(string Kind, string About), long> _since = [];

    /// <summary>
    /// Runs all checks. Results are ordered by severity, highest first, and then by age, oldest first.
    /// </summary>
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
