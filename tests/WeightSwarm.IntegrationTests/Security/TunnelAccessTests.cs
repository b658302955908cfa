using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.IntegrationTests.Security;

/// <summary>Tunnels are for members, and lead only to members.</summary>
public sealed class TunnelAccessTests
{
    [Fact]
    public async Task Tunnel_FromAStranger_OrToANonMember_IsRefused()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 1);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var memberKey = NodeKey.LoadOrCreate(Path.Combine(swarm[1].State, "node.key"));
        using var strangerKey = NodeKey.LoadOrCreate(swarm.At("stranger.key"));
        using var member = SelfSignedCertificate.Create(memberKey, TimeProvider.System);
        using var stranger = SelfSignedCertificate.Create(strangerKey, TimeProvider.System);
        Assert.True(NodeId.TryParse(swarm[0].Id, out var listener));

        async Task<(SslStream Tls, string Refusal)> RequestAsync(X509Certificate2 certificate, byte[] target)
        {
            var tcp = new TcpClient();
            await tcp.ConnectAsync(IPAddress.Loopback, swarm[0].GossipPort, timeout.Token);
            var tls = await SecureAsync(tcp.GetStream(), certificate, [ITunnelListener.Protocol], timeout.Token);
            await tls.WriteMessageAsync(new RelayRequest { Target = ByteString.CopyFrom(target) }, timeout.Token);
            return (tls, (await tls.ReadMessageAsync(RelayReply.Parser, timeout.Token)).Refusal);
        }

        using var blockedKey = NodeKey.LoadOrCreate(Path.Combine(swarm[2].State, "node.key"));
        using var blocked = SelfSignedCertificate.Create(blockedKey, TimeProvider.System);
        await swarm[0].AskAsync("peers", "block", swarm[2].Id);
        (X509Certificate2 Caller, byte[] Target, string Refusal)[] refused =
        [
            (stranger, memberKey.Id.Hash.ToArray(), "only members may open tunnels"),
            (stranger, listener.Hash.ToArray(), "only members may open tunnels"),
            (blocked, memberKey.Id.Hash.ToArray(), "this relay blocks the caller"),
            (member, strangerKey.Id.Hash.ToArray(), "the target is not another member"),
            (member, memberKey.Id.Hash.ToArray(), "the target is not another member"),
            (member, IPAddress.Loopback.GetAddressBytes(), "the target is not a node id"),
        ];
        foreach (var (caller, target, expected) in refused)
        {
            var (tls, refusal) = await RequestAsync(caller, target);
            await tls.DisposeAsync();
            Assert.Equal(expected, refusal);
        }

        // A member that acts as a relay cannot bring a stranger in.
        foreach (var (inside, isAdmitted) in new[] { (stranger, false), (member, true) })
        {
            var (outer, refusal) = await RequestAsync(member, listener.Hash.ToArray());
            Assert.Equal("", refusal);
            await using var tunnel = await SecureAsync(outer, inside, null, timeout.Token);
            await tunnel.WriteMessageAsync(new TunnelRequest(), timeout.Token);
            var first = tunnel.ReadMessageAsync(Frame.Parser, timeout.Token);
            if (isAdmitted) Assert.NotNull((await first).Hello);
            else await Assert.ThrowsAnyAsync<IOException>(() => first);
        }
    }

    private static async Task<SslStream> SecureAsync(
        Stream transport, X509Certificate2 certificate, List<SslApplicationProtocol>? protocols,
        CancellationToken cancellation)
    {
        var options = PeerCertificateIdentity.CreateClientOptions(certificate, _ => true);
        options.ApplicationProtocols = protocols;
        var tls = new SslStream(transport);
        await tls.AuthenticateAsClientAsync(options, cancellation);
        return tls;
    }
}
