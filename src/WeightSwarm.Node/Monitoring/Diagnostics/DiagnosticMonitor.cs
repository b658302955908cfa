using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Runs the checks every minute to establish when each problem started, logs problems as they start and end, and
/// publishes the results.
/// </summary>
internal sealed partial class DiagnosticMonitor(
    DiagnosticCollector diagnostics, DiagnosticResultCache latest, SwarmHandle swarm, Clock clock,
    ILogger<DiagnosticMonitor> log)
    : BackgroundLoop
{
    private static readonly TimeSpan _step = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        Dictionary<(string Name, string About), Diagnostic> known = [];
        while (true)
        {
            await WaitForNextCheckAsync(stopping);
            try
            {
                var all = await diagnostics.CheckAsync(stopping);
                var found = all.ToDictionary(t => (t.Kind.Name, t.About));
                foreach (var (key, diagnostic) in found)
                    if (!known.ContainsKey(key)) LogDetected(diagnostic.Kind.Name, diagnostic.Text);
                foreach (var (key, diagnostic) in known)
                    if (!found.ContainsKey(key)) LogResolved(diagnostic.Kind.Name, diagnostic.Text);
                known = found;
                latest.Set(all);
            }
            catch (Exception e) when (e is NodeStoreException or IOException or UnauthorizedAccessException)
            {
                LogCheckFailed(e.Message);
            }
        }
    }

    /// <summary>
    /// Waits until the next check for problems: a minute, or a second in a demo network. Joining a demo network
    /// shortens a wait in progress.
    /// </summary>
    private async Task WaitForNextCheckAsync(CancellationToken stopping)
    {
        var (started, version, timings) = (clock.Now, -1L, TimingProfile.Real);
        do
        {
            await clock.WaitForPollAsync(_step, stopping);
            if (version == swarm.CatalogueVersion) continue;
            version = swarm.CatalogueVersion;
            timings = swarm.Timings;
        }
        while (clock.Now.Since(started) < timings.ProbeMs);
    }

    [LoggerMessage(2400, LogLevel.Information, "Problem {Name} detected: {Text}")]
    private partial void LogDetected(string name, string text);

    [LoggerMessage(2401, LogLevel.Information, "Problem {Name} resolved: {Text}")]
    private partial void LogResolved(string name, string text);

    [LoggerMessage(2402, LogLevel.Warning, "Could not check this node for problems: {Problem}")]
    private partial void LogCheckFailed(string problem);
}
