using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// Prints the daemon's ports, tells systemd that the daemon is ready, and pings the systemd watchdog. This is the last
/// service to start.
/// </summary>
internal sealed class ReadinessNotifier(
    DaemonOptions options, StateFolder state, NodeKey key, GossipServer gossip, TorrentEngineHost engine,
    HttpServerPorts httpPorts, SwarmHandle swarm, Clock clock, SystemdNotifier systemd) : BackgroundLoop
{
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        DaemonFailureRecord.Delete(state);
        var http = httpPorts.Loopback > 0 ? $"{httpPorts.Loopback}" : "unavailable";
        var banner =
            $"weightswarm {DaemonVersion.Text}: node {key.Id} in {state.FolderPath}\n" +
            $"listening on {options.ListenText}: gossip {gossip.Port}, torrent {engine.Engine.ListenPort}; " +
            $"http on 127.0.0.1: {http}";
        // Standard output may be a file on a full disk, which must not keep systemd waiting.
        await TryRunAsync(Name, () => Console.Out.WriteLineAsync(banner), stopping);
        engine.LogEngineVersion();
        systemd.NotifyReady($"node {key.Id.ShortId}");
        using var timer = new PeriodicTimer(systemd.WatchdogTimeout / 2 ?? TimeSpan.FromSeconds(30), clock.Time);
        while (await timer.WaitForNextTickAsync(stopping))
        {
            // Ping the watchdog only if the core's loop still responds.
            await swarm.FlushAsync(stopping);
            var held = swarm.Current?.Held.Values.Sum(s => s.Count) ?? 0;
            systemd.PingWatchdog();
            systemd.NotifyStatus($"storing {held} model parts");
        }
    }
}
