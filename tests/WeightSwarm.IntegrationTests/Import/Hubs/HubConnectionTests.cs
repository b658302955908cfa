using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Proxies, certificates and unusable addresses on the way to a hub.</summary>
public sealed class HubConnectionTests
{
    private const string Model = "org/model", Hub = "http://hub.invalid";

    private static readonly Clock _clock = new(TimeProvider.System);

    [Fact]
    public async Task Proxy_CarriesTheLookupAndTheCommitFetch()
    {
        using var work = new WorkFolder();
        var model = new HubRepository(Model, ModelFolder.Create(work.At("model"), seed: 1, shards: 2, 1024));
        await using var hub = await HubUnderTest.StartAsync(model);
        using var proxy = new ProxyUnderTest(hub.Url);
        var access = new HubConnection(Hub, "", new ProxyEnvironmentVariables("", proxy.Url, ""));
        var options = new DaemonOptions { StateFolder = work.Path };
        using var origins = new OriginRegistry(options, _clock, NullLogger<OriginRegistry>.Instance);

        // The hub links its next page under its own address, as a mirror's upstream does.
        var found = await ReadAsync(Hub, options.WithCallerProxy(access.Proxy));
        await new CommitFetcher(options, origins, _clock).FetchAsync(
            access, Model, model.Commit, model.Paths, work.At("git"), _ => { }, CancellationToken.None);

        Assert.Equal(model.Paths, found.Files.Select(file => file.Path));
        Assert.Contains(proxy.Log, line => line.Contains("cursor=2", StringComparison.Ordinal));
        Assert.Contains(proxy.Log, line => line.StartsWith($"POST {Hub}/{Model}/git", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("http", "user:secret@", "rejected the user name and password")]
    [InlineData("https", "user:secret@", "rejected the user name and password")]
    [InlineData("https", "", "requires a user name and password: set HTTPS_PROXY")]
    [InlineData("https", $"user:{ProxyUnderTest.Password}@", "refused to connect to hub.invalid, with status 403")]
    public async Task RefusingProxy_IsNamedWithoutItsPassword(string scheme, string credentials, string expected)
    {
        using var proxy = new ProxyUnderTest("http://127.0.0.1:9");

        var error = await Assert.ThrowsAsync<CommandException>(
            () => ReadAsync($"{scheme}://hub.invalid", CreateOptions(credentials + proxy.Authority)));

        Assert.Contains($"the proxy http://{proxy.Authority} {expected}", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(ProxyUnderTest.Password, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Daemon_OnLoopbackOrWithItsInterfaceDown_SendsNothingToAProxy()
    {
        using var proxy = new ProxyUnderTest("http://127.0.0.1:9");
        var options = CreateOptions(proxy.Url);

        var onLoopback = await Assert.ThrowsAsync<CommandException>(
            () => ReadAsync(Hub, options with { Listen = IPAddress.Loopback }));
        var whileDown = await Assert.ThrowsAsync<CommandException>(
            () => ReadAsync(Hub, options with { ListenInterface = "missing0" }));

        Assert.Equal("address-refused", onLoopback.Code.ToName());
        Assert.Contains("missing0, which is down", whileDown.Message, StringComparison.Ordinal);
        Assert.Empty(proxy.Log);
    }

    [Fact]
    public async Task UntrustedCertificate_IsNamedWithARemedy()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=Company Filter", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var reading = ReadAsync($"https://{listener.LocalEndpoint}", CreateOptions(""));

        await using var server = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true));
        await server.AuthenticateAsServerAsync(certificate).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        var error = await Assert.ThrowsAsync<CommandException>(() => reading);
        Assert.Contains("issued by 'Company Filter') is not trusted", error.Message, StringComparison.Ordinal);
        Assert.Contains("update-ca-certificates", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AddressThatDropsPackets_DoesNotBlockTheNextOne()
    {
        using var working = new TcpListener(IPAddress.Loopback, 0);
        working.Start();
        var silentEnd = new IPEndPoint(IPAddress.Parse("127.0.0.2"), ((IPEndPoint)working.LocalEndpoint).Port);
        // Linux drops further connection requests once the backlog is full.
        using var silent = new TcpListener(silentEnd);
        silent.Start(backlog: 0);
        using var filler = new TcpClient();
        await filler.ConnectAsync(silentEnd);
        // Shorter than the kernel's connect timeout of two minutes.
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));

        await using var stream = await new InterfaceBoundConnector(CreateOptions("")).ConnectAsync(
            [silentEnd.Address, IPAddress.Loopback], silentEnd.Port, timeout.Token);

        Assert.Equal(working.LocalEndpoint, ((NetworkStream)stream).Socket.RemoteEndPoint);
    }

    private static DaemonOptions CreateOptions(string proxy) =>
        new DaemonOptions { StateFolder = "/" }.WithCallerProxy(new ProxyEnvironmentVariables(proxy, proxy, ""));

    private static async Task<HubModel> ReadAsync(string hub, DaemonOptions options)
    {
        var target = new HubModelReference(new HubServerUrl(new Uri(hub + "/")), Model, "");
        using var client =
            new HubClient(target, "", options, () => TimingProfile.Real, _clock) { MaxAttempts = 1 };
        return await new HubModelReader(client, target, hasToken: false).ReadAsync(CancellationToken.None);
    }
}
