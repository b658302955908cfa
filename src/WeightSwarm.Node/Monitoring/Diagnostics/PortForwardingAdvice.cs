using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Names the ports that a member must forward so that nodes behind NAT can connect.</summary>
public sealed class PortForwardingAdvice(AdvertisedEndpoints endpoints, DaemonOptions options)
{
    /// <summary>The advice, without a final full stop. Empty on loopback, where there is no NAT.</summary>
    public string Text =>
        options.IsLoopbackOnly ? "" : Format(endpoints.OutsidePorts.Gossip, endpoints.OutsidePorts.Torrent);

    internal static string Format(int gossip, int torrent) =>
        "One node must accept incoming connections: forward the ports " +
        ((gossip, torrent) == (6890, 6891) ? "6890 (TCP) and 6891 (TCP and UDP) on its router"
            : $"{gossip} (TCP) and {torrent} (TCP and UDP) on this node's router, or another node's ports " +
                "(6890 and 6891 by default) on its own,") +
        " and open them in its firewall";
}
