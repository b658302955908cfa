using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;
using IPNetwork = System.Net.IPNetwork;

namespace WeightSwarm.Web.Http;

/// <summary>
/// Serves the dashboard and metrics to other machines, if the owner has set <c>dashboard.listen</c>. Every request
/// needs a session or the metrics token. Loopback is not exempt, because a reverse proxy may connect from there.
/// </summary>
internal sealed partial class RemoteDashboardServer(
    DaemonOptions options, LiveSettings settings, HttpServerPorts ports, DashboardRoutes routes,
    DashboardCredentials credentials, IRemoteSignIn signIn, LanAddressClassifier lan,
    ILogger<RemoteDashboardServer> log)
    : KestrelHostedService("dashboard"), IHostedService, ISettingsListener
{
    private const int MaxConnections = 512, MaxClientConnections = 32, MaxRequestBytes = 64 * 1024;
    private const string BearerPrefix = "Bearer ";

    private readonly AsyncLock _lock = new();
    private ImmutableArray<IPNetwork> _proxies = [];
    private IPEndPoint? _address;
    private bool _isStopped;

    /// <summary>The reason why the configured address is not served; empty if there is none.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>Whether the port is open, but its password file is unusable, which would stop the next start.</summary>
    public bool HasBadPasswordFile =>
        ports.Dashboard is not null && credentials is { PasswordFile.Length: > 0, Password: null };

    protected override string PortOption => $"{SettingTable.DashboardListen.Flag} or `weightswarm dashboard on PORT`";

    async Task IHostedService.StartAsync(CancellationToken cancellationToken)
    {
        settings.Changed += () => _ = ApplySettingsAsync();
        await SwitchAsync();
    }

    Task IHostedService.StopAsync(CancellationToken cancellationToken)
    {
        _isStopped = true;
        return SwitchAsync();
    }

    public IEnumerable<(string Setting, string Problem)> ListProblems()
    {
        if (Problem.Length > 0) yield return (SettingTable.DashboardListen.Name, Problem);
        if (HasBadPasswordFile)
            yield return (SettingTable.DashboardPasswordFile.Name,
                "the daemon cannot read a valid password from that file; its log has the details");
    }

    /// <summary>Opens, moves or closes the port after a reload. A failure only sets <see cref="Problem"/>.</summary>
    public async Task ApplySettingsAsync()
    {
        try
        {
            await SwitchAsync();
            Problem = "";
        }
        catch (Exception e) when (e is DaemonSetupException or IOException)
        {
            Problem = e.Message;
            LogNotListening(e.Message);
        }
    }

    private async Task SwitchAsync()
    {
        using var held = await _lock.EnterAsync(CancellationToken.None);
        var proxies = settings.Latest.GetAll<IPNetwork>(SettingTable.DashboardProxies);
        var address = settings.Latest.GetAll<IPEndPoint>(SettingTable.DashboardListen).FirstOrDefault();
        if (_isStopped) address = null;
        if (ports.Dashboard is not null)
        {
            if (Equals(address, _address) && proxies.SequenceEqual(_proxies)) return;
            await StopAsync(CancellationToken.None);
        }
        await DisposeAsync();
        (_address, _proxies, ports.Dashboard) = (address, proxies, null);
        if (address is not null) await StartAsync(CancellationToken.None);
    }

    protected override void Listen(KestrelServerOptions kestrel)
    {
        var connections = Math.Min(FileDescriptorBudget.Current.GetLanConnections(options), MaxConnections);
        kestrel.Limits.MaxConcurrentConnections = connections;
        kestrel.Limits.MaxRequestBodySize = MaxRequestBytes;
        kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);
        kestrel.Limits.MinRequestBodyDataRate = new MinDataRate(bytesPerSecond: 240, TimeSpan.FromSeconds(10));
        // All clients on the internet share one allowance, since they only get an error.
        var limiter = new ClientConnectionLimiter(
            Math.Min(connections / 2, MaxClientConnections),
            client => IsProxy(client) ? null : lan.Contains(client) ? client : IPAddress.Any);
        kestrel.Listen(_address!, listen => listen.Use(next => client => limiter.HandleAsync(client, next)));
    }

    protected override string ExplainBindFailure(SocketException error) =>
        $"the dashboard cannot listen on {_address} ({error.Message}); set "
        + $"{SettingTable.DashboardListen.Name} to an address of this machine and a port above 1023, such as "
        + SettingTable.DashboardListen.Example;

    protected override void PrepareRouting(WebApplication app)
    {
        credentials.FollowPasswordFile();
        app.Use(CheckPeerAsync);
        // With no known proxies, the middleware would trust everyone.
        if (!_proxies.IsEmpty) app.UseForwardedHeaders(CreateForwardingOptions());
        app.Use(CheckHostAsync);
        app.Use(AuthenticateAsync);
    }

    protected override void Map(WebApplication app) => routes.Map(app);

    protected override void OnStarted()
    {
        ports.Dashboard = new IPEndPoint(_address!.Address, Port);
        LogListening(ports.Dashboard);
        if (credentials.Password is null) LogNoPassword();
    }

    private bool IsProxy(IPAddress address) =>
        _proxies.Any(range => range.Contains(LanAddressClassifier.Unmap(address)));

    private ForwardedHeadersOptions CreateForwardingOptions()
    {
        var forwarding = new ForwardedHeadersOptions
        {
            ForwardedHeaders =
                ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedHost | ForwardedHeaders.XForwardedProto,
            // Follow a chain of proxies for as long as each is configured.
            ForwardLimit = null,
        };
        // The defaults trust loopback.
        forwarding.KnownProxies.Clear();
        forwarding.KnownIPNetworks.Clear();
        foreach (var range in _proxies) forwarding.KnownIPNetworks.Add(range);
        return forwarding;
    }

    private Task CheckPeerAsync(HttpContext context, RequestDelegate next)
    {
        var peer = LanAddressClassifier.Unmap(context.Connection.RemoteIpAddress!);
        return IsProxy(peer) || lan.Contains(peer) ? next(context) : DashboardRoutes.RejectAsync(
            context, StatusCodes.Status403Forbidden,
            $"this port is only for the local network, and {peer} is outside it: use a VPN or a TLS reverse proxy");
    }

    // A page whose own name resolves to this machine (DNS rebinding) could otherwise try passwords.
    private Task CheckHostAsync(HttpContext context, RequestDelegate next)
    {
        var (host, latest) = (context.Request.Host.Host.TrimEnd('.'), settings.Latest);
        var configured = latest.GetAll<string>(SettingTable.DashboardHosts)
            .Concat(latest.GetAll<Uri>(SettingTable.DashboardUrl).SelectMany(url => new[] { url.Host, url.IdnHost }));
        return LanHttpServer.IsLocalHostName(host, Dns.GetHostName())
            || configured.Any(name => host.Equals(name.TrimEnd('.'), StringComparison.OrdinalIgnoreCase))
            ? next(context)
            : DashboardRoutes.RejectAsync(
                context, StatusCodes.Status421MisdirectedRequest,
                $"this node does not accept the host name '{host}': use its IP address, or add the name with "
                + $"'{Setting.ConfigCommand} set {SettingTable.DashboardHosts.Name} --add NAME'");
    }

    private Task AuthenticateAsync(HttpContext context, RequestDelegate next)
    {
        if (credentials.Password is not { } password)
            return DashboardRoutes.RejectAsync(
                context, StatusCodes.Status503ServiceUnavailable,
                "this dashboard is closed until it has a password: run 'weightswarm dashboard password' on the node");
        if (DashboardRoutes.IsMonitoring(context.Request)) return CheckTokenAsync(context, next);
        DashboardAuthenticator.SplitScope(context.Request);
        return signIn.HandleAsync(context, password, next);
    }

    private Task CheckTokenAsync(HttpContext context, RequestDelegate next)
    {
        var header = context.Request.Headers.Authorization.ToString();
        if (header.StartsWith(BearerPrefix, StringComparison.OrdinalIgnoreCase)
            && credentials.IsToken(header[BearerPrefix.Length..].Trim())) return next(context);
        context.Response.Headers.WWWAuthenticate = "Bearer realm=\"WeightSwarm\"";
        return DashboardRoutes.RejectAsync(
            context, StatusCodes.Status401Unauthorized,
            "send the header 'Authorization: Bearer TOKEN', with the token from 'weightswarm dashboard token'");
    }

    [LoggerMessage(2913, LogLevel.Information, "Serving the dashboard to other machines on {Address}")]
    private partial void LogListening(IPEndPoint address);

    [LoggerMessage(2914, LogLevel.Warning,
        "The remote dashboard is closed until it has a password: run `weightswarm dashboard password`")]
    private partial void LogNoPassword();

    [LoggerMessage(2929, LogLevel.Error, "The remote dashboard is off: {Problem}")]
    private partial void LogNotListening(string problem);
}
