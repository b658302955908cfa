using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>A tunnel's TLS stream and its authenticated peer. Disposal closes everything beneath the stream.</summary>
internal sealed class TunnelConnection(Stream stream, NodeId peer, Action close) : IDisposable
{
    public Stream Stream => stream;
    public NodeId Peer => peer;

    public void Dispose() => close();
}

/// <summary>
/// Sets up a tunnel's two layers of mutual TLS 1.3: the connection to a member's gossip port, and the end-to-end layer
/// inside it, which a relay can neither read nor alter. On failure, throws an exception for which
/// <see cref="StreamSplice.IsDisconnect"/> returns true.
/// </summary>
public sealed class TunnelTransport(
    X509Certificate2 certificate, GossipAdmissionControl admission, InterfaceBoundConnector connector,
    SwarmHandle swarm)
{
    /// <summary>The time allowed for each attempt to set up a tunnel.</summary>
    internal static readonly TimeSpan SetupTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan _connectTimeout = TimeSpan.FromSeconds(4);

    /// <summary>Limits the number of open tunnels that end at this node, whichever side opened them.</summary>
    internal TunnelQuota Quota { get; } =
        new(FileDescriptorBudget.Current.Tunnels, Math.Max(2, FileDescriptorBudget.Current.Tunnels / 8));

    internal static CancellationTokenSource CreateSetupTimeout(CancellationToken cancellation)
    {
        var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(SetupTimeout);
        return timeout;
    }

    /// <summary>Whether a node has a live record in this node's network and is not banned.</summary>
    internal bool IsMember(NodeId node) => !admission.IsBanned(node) && swarm.Current?.Nodes.ContainsKey(node) == true;

    /// <summary>Like <see cref="IsMember"/>, but also counts a record that is still queued for the core.</summary>
    internal async Task<bool> IsMemberAsync(NodeId node, CancellationToken cancellation)
    {
        if (!IsMember(node)) await swarm.FlushAsync(cancellation);
        return IsMember(node);
    }

    /// <summary>
    /// Connects to a member's gossip port: at the address from which it was last dialled successfully, or else at those
    /// in its node record.
    /// </summary>
    internal async Task<TunnelConnection> ConnectAsync(NodeId member, CancellationToken cancellation)
    {
        var addresses = (swarm.Current?.Peers ?? [])
            .Where(p => p.Peer == member && p is { IsOutbound: true, IsRelayed: false })
            .Select(p => p.Remote).Union(PeerAddressReader.GetGossipAddresses(swarm.Current, member));
        var failure = "no usable address of that node is known";
        foreach (var address in addresses.Where(address => !admission.IsBanned(address.Address)))
        {
            try
            {
                return await ConnectAsync(address, member, cancellation);
            }
            catch (Exception e) when (StreamSplice.IsDisconnect(e) && !cancellation.IsCancellationRequested)
            {
                failure = $"{address}: {e.Message}";
            }
        }
        throw new IOException($"cannot connect to {member.ShortId}: {failure}");
    }

    /// <summary>Starts end-to-end TLS with the expected node. Takes ownership of the outer connection.</summary>
    internal Task<TunnelConnection> SecureAsClientAsync(
        TunnelConnection outer, NodeId expected, CancellationToken cancellation) => AuthenticateAsync(
        outer.Stream, outer, tls => tls.AuthenticateAsClientAsync(CreateClientOptions(expected), cancellation));

    /// <summary>Accepts end-to-end TLS from any node that is not banned. Takes ownership of the connection.</summary>
    internal Task<TunnelConnection> SecureAsServerAsync(TunnelConnection outer, CancellationToken cancellation) =>
        AuthenticateAsync(outer.Stream, outer, tls => tls.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                EnabledSslProtocols = SslProtocols.Tls13,
                ServerCertificate = certificate,
                ClientCertificateRequired = true,
                AllowTlsResume = false,
                CertificateChainPolicy = PeerCertificateIdentity.CreateNoChainPolicy(),
                RemoteCertificateValidationCallback = (_, presented, _, _) =>
                    PeerCertificateIdentity.GetNodeId(presented) is { } peer && !admission.IsBanned(peer),
            },
            cancellation));

    private static async Task<TunnelConnection> AuthenticateAsync(
        Stream transport, IDisposable owner, Func<SslStream, Task> handshake)
    {
        var tls = new SslStream(transport, leaveInnerStreamOpen: true);
        try
        {
            await handshake(tls);
            var peer = PeerCertificateIdentity.GetNodeId(tls.RemoteCertificate)
                ?? throw new AuthenticationException("the peer has no node key");
            return new TunnelConnection(tls, peer, Close);
        }
        catch
        {
            Close();
            throw;
        }

        void Close()
        {
            tls.Dispose();
            owner.Dispose();
        }
    }

    private async Task<TunnelConnection> ConnectAsync(IPEndPoint address, NodeId member, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(_connectTimeout);
        var tcp = new NetworkStream(await connector.ConnectAsync(address, timeout.Token), ownsSocket: true);
        var options = CreateClientOptions(member);
        options.ApplicationProtocols = [ITunnelListener.Protocol];
        return await AuthenticateAsync(tcp, tcp, tls => tls.AuthenticateAsClientAsync(options, cancellation));
    }

    private SslClientAuthenticationOptions CreateClientOptions(NodeId expected) =>
        PeerCertificateIdentity.CreateClientOptions(certificate, key => key == expected && !admission.IsBanned(key));
}
