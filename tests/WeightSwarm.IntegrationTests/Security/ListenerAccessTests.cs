using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.IntegrationTests.Security;

/// <summary>Access control on a daemon's local HTTP server, control socket and gossip port.</summary>
public sealed class ListenerAccessTests(ListenerAccessTests.Fixture fixture)
    : IClassFixture<ListenerAccessTests.Fixture>
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30);

    private readonly DaemonProcess _daemon = fixture.Daemon;

    /// <summary>A daemon that has created a network.</summary>
    public sealed class Fixture : IAsyncLifetime
    {
        private readonly WorkFolder _folder = new();

        internal DaemonProcess Daemon { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Daemon = await DaemonProcess.StartAsync(_folder.At("state"));
            await Daemon.AskAsync("network", "create", "doors", "--pace", "drill");
        }

        public async ValueTask DisposeAsync()
        {
            await Daemon.DisposeAsync();
            _folder.Dispose();
        }
    }

    [Fact]
    public async Task LocalHttp_ServesOnlyLocalHostNames()
    {
        Assert.Equal((HttpStatusCode.OK, "ok\n"), await GetAsync("healthz", "127.0.0.1"));
        Assert.Equal(HttpStatusCode.OK, (await GetAsync("healthz", "localhost")).Status);
        Assert.Equal((HttpStatusCode.OK, "ready\n"), await GetAsync("readyz", "127.0.0.1"));
        var (status, page) = await GetAsync("metrics", "127.0.0.1");
        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Contains("\nweightswarm_slices_held 0\n", page, StringComparison.Ordinal);
        Assert.Contains("<h1", (await GetAsync("", "127.0.0.1")).Body, StringComparison.Ordinal);
        foreach (var path in new[] { "", "healthz", "readyz", "metrics" })
            Assert.Equal(HttpStatusCode.MisdirectedRequest, (await GetAsync(path, "attacker.example")).Status);
        Assert.Equal(HttpStatusCode.NotFound, (await GetAsync("weightswarm.v1.Control/Status", "127.0.0.1")).Status);
    }

    [Theory]
    [InlineData("invite")]
    [InlineData("pause")]
    public async Task Dashboard_WithoutSignIn_RejectsActions(string action)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var own = $"http://127.0.0.1:{_daemon.HttpPort}";
        client.DefaultRequestHeaders.Add("Origin", own);

        using var response = await client.PostAsync($"{own}/do/{action}", new FormUrlEncodedContent([]));

        Assert.False(response.IsSuccessStatusCode);
        Assert.Contains("not signed in", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.DoesNotContain(
            (await _daemon.AskAsync("status")).GetProperty("paused").EnumerateArray(),
            pause => pause.GetProperty("reason").GetString() == "owner");
    }

    [Fact]
    public void ControlSocket_IsOpen_ToOwnerAndGroupOnly()
    {
        var mode = File.GetUnixFileMode(Path.Combine(_daemon.State, "control.sock"));
        Assert.Equal("660", Convert.ToString((int)mode, 8));
        Assert.Equal("600", Convert.ToString((int)File.GetUnixFileMode(Path.Combine(_daemon.State, "node.key")), 8));
    }

    [Fact]
    public async Task GossipPort_WithoutCertificate_RejectsConnection()
    {
        using var channel = CreateChannel(certificate: null);
        using var call = new V1.Gossip.GossipClient(channel).Session();
        await Assert.ThrowsAnyAsync<RpcException>(() => call.ResponseStream.MoveNext().WaitAsync(_timeout));
    }

    [Fact]
    public async Task GossipPort_PeerOfAnotherNetwork_IsDisconnectedAndNotStored()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=stranger", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var channel = CreateChannel(certificate);
        using var call = new V1.Gossip.GossipClient(channel).Session();
        await call.RequestStream.WriteAsync(new Frame
        {
            Hello = new Hello { NetworkId = ByteString.CopyFrom(new byte[32]), Protocol = 1, GossipPort = 1 },
        });
        var last = new Frame();
        try
        {
            while (await call.ResponseStream.MoveNext().WaitAsync(_timeout)) last = call.ResponseStream.Current;
        }
        catch (RpcException)
        {
            // Only the last frame matters, not how the stream ends.
        }
        Assert.Equal(Frame.KindOneofCase.Close, last.KindCase);
        Assert.Contains("another network", last.Close.Reason, StringComparison.Ordinal);
        var peers = await _daemon.AskAsync("peers");
        Assert.Equal(0, peers.GetProperty("peers").GetArrayLength());
    }

    private async Task<(HttpStatusCode Status, string Body)> GetAsync(string path, string host)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var address = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{_daemon.HttpPort}/{path}");
        using var request = new HttpRequestMessage(HttpMethod.Get, address);
        request.Headers.Host = host;
        using var response = await client.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private GrpcChannel CreateChannel(X509Certificate2? certificate) => GrpcChannel.ForAddress(
        string.Create(CultureInfo.InvariantCulture, $"https://127.0.0.1:{_daemon.GossipPort}"), new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler
            {
                UseProxy = false,
                SslOptions = new SslClientAuthenticationOptions
                {
                    ClientCertificates = certificate is null ? [] : [certificate],
                    LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate!,
                    // Node certificates are always self-signed; the key identifies the node.
                    RemoteCertificateValidationCallback = (_, presented, _, _) =>
                        presented is X509Certificate2 one && GetNodeId(one) == _daemon.Id,
                },
            },
            DisposeHttpClient = true,
        });

    private static string GetNodeId(X509Certificate2 certificate) =>
        NodeId.FromPublicKey(certificate.PublicKey.ExportSubjectPublicKeyInfo()).ToString();
}
