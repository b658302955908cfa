using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Collects this node's current problems. A problem exists only while its source reports it; only its start time is
/// remembered. Thread-safe.
/// </summary>
public sealed class DiagnosticCollector(
    IEnumerable<IDiagnosticSource> sources, SwarmHandle swarm, Clock clock, BackgroundFailureHandler? failures = null)
{
    private readonly Lock _lock = new();
    private Dictionary<(string Kind, string About), long> _since = [];

    /// <summary>Runs all checks. Results are ordered most severe first, and then oldest first.</summary>
    public async Task<IReadOnlyList<Diagnostic>> CheckAsync(CancellationToken cancellation)
    {
        var snapshot =
            await swarm.QueryAsync(core => core is null ? null : new DiagnosticSnapshot(core, clock.Now), cancellation);
        return Check(snapshot);
    }

    internal IReadOnlyList<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        var found = sources.SelectMany(source => RunCheck(source, snapshot)).ToList();
        return [.. AddStartTimes(found).OrderByDescending(t => t.Kind.Rank).ThenBy(t => t.SinceMs)
            .ThenBy(t => t.Kind.Name, StringComparer.Ordinal).ThenBy(t => t.About, StringComparer.Ordinal)];
    }

    // One failing check must not hide every other problem, or its own failure.
    private List<Diagnostic> RunCheck(IDiagnosticSource source, DiagnosticSnapshot? snapshot)
    {
        var name = $"The check {source.GetType().Name}";
        try
        {
            var found = source.Check(snapshot).ToList();
            failures?.Clear(name);
            return found;
        }
        catch (Exception e)
        {
            if (failures?.TryReport(owner: null, name, e) is null) throw;
            return [];
        }
    }

    private List<Diagnostic> AddStartTimes(List<Diagnostic> found)
    {
        var now = clock.Now.UnixMs;
        lock (_lock)
        {
            var dated = found.DistinctBy(GetKey).Select(diagnostic => diagnostic.SinceMs > 0 ? diagnostic
                : diagnostic with { SinceMs = _since.GetValueOrDefault(GetKey(diagnostic), now) }).ToList();
            _since = dated.ToDictionary(GetKey, diagnostic => diagnostic.SinceMs);
            return dated;
        }
    }

    private static (string Kind, string About) GetKey(Diagnostic diagnostic) =>
        (diagnostic.Kind.Name, diagnostic.About);
}
