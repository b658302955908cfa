using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Web.Http;

/// <summary>Updates the HTTP servers after a reload of the settings, and retries those that are unavailable.</summary>
internal sealed class HttpServerRetryLoop(
    LoopbackHttpServer local, LanHttpServer lan, GatewayHttpServer gateway, RemoteDashboardServer remote,
    HttpServerProblems problems, LiveSettings settings, Clock clock) : PeriodicLoop(clock), ISettingsListener
{
    private readonly OptionalHttpServer[] _servers = [local, lan, gateway, remote];
    private readonly WakeSignal _reloaded = new();

    protected override long IntervalMs => 10_000;

    protected override bool WaitsFirst => true;

    public async Task ApplySettingsAsync()
    {
        foreach (var server in _servers) await server.UpdateAsync(CancellationToken.None);
    }

    public IEnumerable<(string Setting, string Problem)> ListProblems() => problems.List();

    protected override void OnStarting() => settings.Changed += _reloaded.Set;

    protected override Task WaitAsync(CancellationToken stopping) => _reloaded.WaitAsync(base.WaitAsync(stopping));

    protected override Task RunOnceAsync(CancellationToken stopping) => ApplySettingsAsync();
}
