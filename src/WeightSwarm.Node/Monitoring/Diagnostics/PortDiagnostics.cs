using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports when other nodes cannot connect to this one.</summary>
internal sealed class PortDiagnostics(SwarmCoreWorkQueue inbox, GossipServer gossip, TorrentEngineHost engine)
    : IDiagnosticSource
{
    public async Task<IEnumerable<Diagnostic>> CheckAsync(CancellationToken cancellation)
    {
        if (!await inbox.QueryAsync(core => core?.IsBehindNat == true, cancellation)) return [];
        return [CreatePortsClosed(gossip.Port, engine.Engine.ListenPort)];
    }

    internal static Diagnostic CreatePortsClosed(int gossip, int torrent) => new(
        DiagnosticKinds.PortsClosed, "",
        $"Other nodes cannot connect to this one: the ports {gossip} (TCP) and {torrent} (TCP and UDP) are closed " +
        "from outside. Outgoing connections are enough for this node to work, but it cannot reach other nodes with " +
        "closed ports",
        $"Open them in this machine's firewall, for example with `sudo ufw allow {gossip}/tcp && sudo ufw allow " +
        $"{torrent}`, and forward them on the router (by UPnP or manually). They are tested again with each new " +
        "connection, and immediately after `sudo systemctl restart weightswarm`");
}
