using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Runs the checks every minute to establish when each problem started, logs problems as they start and end, and
/// publishes the results.
/// </summary>
internal sealed partial class DiagnosticMonitor(
    DiagnosticCollector diagnostics, DiagnosticResultCache latest, SwarmHandle swarm, Clock clock,
    ILogger<DiagnosticMonitor> log)
    : PeriodicLoop(clock)
{
    private Dictionary<(string Name, string About), Diagnostic> _known = [];

    protected override bool WaitsFirst => true;

    protected override long IntervalMs => swarm.Timings.ProbeMs;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var all = await diagnostics.CheckAsync(stopping);
        var found = all.ToDictionary(t => (t.Kind.Name, t.About));
        foreach (var (key, diagnostic) in found)
            if (!_known.ContainsKey(key)) LogDetected(diagnostic.Kind.Name, diagnostic.Text);
        foreach (var (key, diagnostic) in _known)
            if (!found.ContainsKey(key)) LogResolved(diagnostic.Kind.Name, diagnostic.Text);
        _known = found;
        latest.Set(all);
    }

    /// <summary>Waits in steps, so that joining a demo network shortens a wait in progress.</summary>
    protected override async Task WaitAsync(CancellationToken stopping)
    {
        var started = Clock.Now;
        do await Clock.WaitForPollAsync(TimeSpan.FromSeconds(1), stopping);
        while (Clock.Now.Since(started) < IntervalMs);
    }

    [LoggerMessage(2400, LogLevel.Information, "Problem {Name} detected: {Text}")]
    private partial void LogDetected(string name, string text);

    [LoggerMessage(2401, LogLevel.Information, "Problem {Name} resolved: {Text}")]
    private partial void LogResolved(string name, string text);
}
