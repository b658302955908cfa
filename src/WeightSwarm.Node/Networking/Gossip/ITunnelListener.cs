using System.Net.Security;
using Microsoft.AspNetCore.Connections;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>Handles the connections to the gossip port that ask for the tunnel protocol instead of HTTP/2.</summary>
internal interface ITunnelListener
{
    /// <summary>The tunnel protocol's ALPN id.</summary>
    static SslApplicationProtocol Protocol { get; } = new("weightswarm-tunnel/1");

    /// <summary>Runs a connection whose TLS handshake is complete, until it ends.</summary>
    Task RunAsync(ConnectionContext connection, SslStream tls);
}
