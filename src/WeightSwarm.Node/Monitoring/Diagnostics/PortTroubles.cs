using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports when other nodes cannot connect to this one.</summary>
internal sealed class PortTroubles(SwarmInbox inbox, GossipServer gossip, EngineHost engine) : ITroubleSource
{
    /// <inheritdoc/>
    public async Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation)
    {
        if (!await inbox.AskAsync(core => core?.IsHidden == true, cancellation)) return [];
        return [Closed(gossip.Port, engine.Engine.ListenPort)];
    }

    internal static Trouble Closed(int gossip, int torrent) => new(
        TroubleKinds.PortsClosed, "",
        $"Other nodes cannot connect to this one: the ports {gossip} (TCP) and {torrent} (TCP and UDP) are closed " +
        $"from outside. Outgoing connections are enough for this node to work, but it cannot reach other nodes with " +
        $"closed ports",
        $"Open them in this machine's firewall, for example with `sudo ufw allow {gossip}/tcp && sudo ufw allow " +
        $"{torrent}`, and forward them on the router (by UPnP or manually). They are tested again with each new " +
        $"connection, and immediately after `sudo systemctl restart weightswarm`");
}
