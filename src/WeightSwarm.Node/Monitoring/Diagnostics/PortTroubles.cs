using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Whether other nodes get in.</summary>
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
        $"No other node gets in: the ports {gossip} (TCP) and {torrent} (TCP and UDP) are " +
        "closed from outside. This node dials out, and that is enough, but two such nodes never meet",
        $"Open them in the firewall of this machine, such as with `sudo ufw allow {gossip}/tcp && sudo ufw " +
        $"allow {torrent}`, and have the router lead them here (UPnP, or by hand). It is tried with each new " +
        "stream, and at once after `sudo systemctl restart weightswarm`");
}
