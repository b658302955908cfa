using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Looks every minute, so that it is known since when something is wrong, writes into the log what begins and
/// what ends, and hands on what it sees.</summary>
internal sealed partial class TroubleWatch(
    TroubleList troubles, LatestTroubles latest, SwarmInbox inbox, Clock clock, HostFailure failure,
    ILogger<TroubleWatch> log)
    : BackgroundLoop(failure)
{
    private static readonly TimeSpan _step = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        Dictionary<(string Name, string About), Trouble> known = [];
        while (true)
        {
            await PauseAsync(stopping);
            try
            {
                var all = await troubles.LookAsync(stopping);
                var found = all.ToDictionary(t => (t.Kind.Name, t.About));
                foreach (var (key, trouble) in found)
                    if (!known.ContainsKey(key)) LogBegun(trouble.Kind.Name, trouble.Text);
                foreach (var (key, trouble) in known)
                    if (!found.ContainsKey(key)) LogEnded(trouble.Kind.Name, trouble.Text);
                known = found;
                latest.Set(all);
            }
            catch (Exception e) when (e is StoreException or IOException or UnauthorizedAccessException)
            {
                LogNotLooked(e.Message);
            }
        }
    }

    /// <summary>A minute; in a network for demonstrations a second, also when the node joins it meanwhile.</summary>
    private async Task PauseAsync(CancellationToken stopping)
    {
        var started = clock.Now;
        do await Task.Delay(_step, clock.Time, stopping);
        while (clock.Now.Since(started)
            < (await inbox.AskAsync(core => core?.Charter?.Policy.Pace, stopping) ?? Pace.Real).ProbeMs);
    }

    [LoggerMessage(2400, LogLevel.Information, "{Name} begins: {Text}")]
    private partial void LogBegun(string name, string text);

    [LoggerMessage(2401, LogLevel.Information, "{Name} is over: {Text}")]
    private partial void LogEnded(string name, string text);

    [LoggerMessage(2402, LogLevel.Warning, "What is wrong with this node cannot be told now: {Problem}")]
    private partial void LogNotLooked(string problem);
}
