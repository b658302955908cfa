using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Sites;

/// <summary>
/// Reads the invite of a site whose link is set in an environment variable, and passes it to
/// <see cref="StartupNetworkJoiner"/>. This runs in the background, because the site may be down when the daemon
/// starts. A node that has a network tries only once, and does not depend on the site.
/// </summary>
internal sealed partial class ConfiguredLinkLoop(
    StartupNetworkJoiner joiner, SiteInviteReader sites, SwarmHandle swarm, Clock clock,
    ILogger<ConfiguredLinkLoop> log) : PeriodicLoop(clock), IDiagnosticSource
{
    private const long FirstRetryMs = 2_000, MaxRetryMs = 3_600_000;

    private volatile Diagnostic? _problem;
    private int _failures;

    protected override bool IsEnabled => joiner.Link is not null;

    protected override long IntervalMs => Backoff.Compute(FirstRetryMs, _failures, MaxRetryMs);

    private bool NeedsRetry => _problem is not null && swarm.Network is null;

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        _problem is { } problem && swarm.Network is null ? [problem] : [];

    protected override async Task WaitAsync(CancellationToken stopping)
    {
        if (NeedsRetry) await base.WaitAsync(stopping);
        // The owner may have chosen a network during the wait.
        if (NeedsRetry) return;
        _problem = null;
        await Task.Delay(Timeout.InfiniteTimeSpan, Clock.Time, stopping);
    }

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var (variable, url) = joiner.Link!;
        try
        {
            var (invite, at) = await sites.ReadAsync(url, stopping);
            await joiner.ApplyAsync(variable, invite, at, stopping);
            _problem = null;
        }
        catch (CommandException e)
        {
            Report($"{variable} cannot be used: {e.Message}");
        }
        catch (DaemonSetupException e)
        {
            Report(e.Message);
        }
    }

    private void Report(string text)
    {
        _failures++;
        if (text == _problem?.Text) return;
        _problem = new Diagnostic(
            DiagnosticKinds.InviteNotUsed, "", text,
            "The daemon keeps trying. If the variable is wrong, correct it and start the daemon again");
        LogUnused(swarm.Network is null ? LogLevel.Warning : LogLevel.Information, text);
    }

    [LoggerMessage(EventId = 2223, Message = "{Problem}")]
    private partial void LogUnused(LogLevel level, string problem);
}
