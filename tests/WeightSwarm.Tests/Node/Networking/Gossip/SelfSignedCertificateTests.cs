using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Networking.Gossip;

public sealed class SelfSignedCertificateTests
{
    private static readonly ManualTime _time = new(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());

    [Fact]
    public void Create_SetsNodeIdAndValidityPeriod()
    {
        using var key = NodeKey.Generate();
        using var certificate = SelfSignedCertificate.Create(key, _time);
        Assert.Equal($"CN={key.Id}", certificate.Subject);
        Assert.Equal(key.PublicKey, certificate.PublicKey.ExportSubjectPublicKeyInfo());
        Assert.True(certificate.HasPrivateKey);
        var now = _time.GetUtcNow().UtcDateTime;
        Assert.InRange(certificate.NotBefore.ToUniversalTime(), now.AddDays(-1).AddSeconds(-2), now.AddDays(-1));
        Assert.InRange(certificate.NotAfter.ToUniversalTime(), now.AddYears(10).AddSeconds(-2), now.AddYears(10));
    }

    [Fact]
    public async Task Create_CertificatesSupportMutualTls13()
    {
        using var serverKey = NodeKey.Generate();
        using var clientKey = NodeKey.Generate();
        using var serverCertificate = SelfSignedCertificate.Create(serverKey, _time);
        using var clientCertificate = SelfSignedCertificate.Create(clientKey, _time);
        serverKey.Dispose();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        var accepting = listener.AcceptTcpClientAsync();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var server = await accepting;
        NodeId? seenByServer = null, seenByClient = null;

        await using var serverTls = new SslStream(server.GetStream());
        await using var clientTls = new SslStream(client.GetStream());
        var serverSide = serverTls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificate = serverCertificate,
            ClientCertificateRequired = true,
            EnabledSslProtocols = SslProtocols.Tls13,
            RemoteCertificateValidationCallback = (_, c, _, _) => TryGetNodeId(c, out seenByServer),
        });
        await clientTls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = $"{serverKey.Id}",
            ClientCertificates = [clientCertificate],
            EnabledSslProtocols = SslProtocols.Tls13,
            RemoteCertificateValidationCallback = (_, c, _, _) => TryGetNodeId(c, out seenByClient),
        });
        await serverSide;
        await serverTls.WriteAsync("hello"u8.ToArray());
        var received = new byte[5];
        await clientTls.ReadExactlyAsync(received);

        Assert.Equal("hello"u8.ToArray(), received);
        Assert.Equal(SslProtocols.Tls13, clientTls.SslProtocol);
        Assert.Equal((serverKey.Id, clientKey.Id), (seenByClient, seenByServer));
    }

    private static bool TryGetNodeId(X509Certificate? certificate, out NodeId? id)
    {
        id = certificate is X509Certificate2 c ? NodeId.FromPublicKey(c.PublicKey.ExportSubjectPublicKeyInfo()) : null;
        return id is not null;
    }
}
