using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;
using IPNetwork = System.Net.IPNetwork;

namespace WeightSwarm.Web.Http;

/// <summary>
/// Serves the dashboard and metrics to other machines, if the owner has set <c>dashboard.listen</c>. Every request
/// needs a session or the metrics token. Loopback is not exempt, because a reverse proxy may connect from there.
/// </summary>
internal sealed partial class RemoteDashboardServer(
    DaemonOptions options, LiveSettings settings, HttpServerPorts ports, DashboardRoutes routes,
    DashboardCredentials credentials, IRemoteSignIn signIn, LanAddressClassifier lan, HttpServerProblems problems,
    ExternalUrlFinder urls, ILogger<RemoteDashboardServer> log)
    : OptionalHttpServer("remote dashboard's", SettingTable.DashboardListen, settings, problems)
{
    private const int MaxConnections = 512, MaxClientConnections = 32, MaxRequestBytes = 64 * 1024;
    private const string BearerPrefix = "Bearer ";

    private ImmutableArray<IPNetwork> _proxies = [];

    protected override IPEndPoint? ConfiguredAddress =>
        Settings.Latest.GetAll<IPEndPoint>(SettingTable.DashboardListen).FirstOrDefault();

    protected override bool IsOutdated => !ConfiguredProxies.SequenceEqual(_proxies);

    private ImmutableArray<IPNetwork> ConfiguredProxies =>
        Settings.Latest.GetAll<IPNetwork>(SettingTable.DashboardProxies);

    protected override void CheckDependencies(bool isWanted)
    {
        if (isWanted && credentials.FollowPasswordFile() is { } problem)
            Problems.Report(
                SettingTable.DashboardPasswordFile, problem,
                "Correct the file, and the remote dashboard accepts sign-ins again by itself");
        else Problems.Clear(SettingTable.DashboardPasswordFile);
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
        kestrel.Listen(Address!, listen => listen.Use(next => client => limiter.HandleAsync(client, next)));
    }

    protected override void PrepareRouting(WebApplication app)
    {
        _proxies = ConfiguredProxies;
        app.Use(CheckPeerAsync);
        // With no known proxies, the middleware would trust everyone.
        if (!_proxies.IsEmpty) app.UseForwardedHeaders(CreateForwardingOptions());
        app.Use(CheckHostAsync);
        app.Use(AuthenticateAsync);
    }

    protected override void Map(WebApplication app) => routes.Map(app);

    protected override void OnStarted()
    {
        ports.Dashboard = new IPEndPoint(Address!.Address, Port);
        LogListening(ports.Dashboard);
        if (credentials.SetupKey is { } key)
        {
            var url = urls.FindDashboardUrl(new V1.UserLocation { InContainer = true });
            LogSetupLink($"{(url.Length > 0 ? url : $"http://127.0.0.1:{Port}")}/?key={key}");
        }
        else if (credentials.Password is null) LogNoPassword();
    }

    protected override void OnStopped() => ports.Dashboard = null;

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

    private Task CheckPeerAsync(HttpContext context, RequestDelegate next) =>
        !IsProxy(context.Connection.RemoteIpAddress!)
        && lan.ExplainRefusal(context, remedy: "use a VPN or a TLS reverse proxy") is { } refusal
            ? DashboardRoutes.RejectAsync(context, StatusCodes.Status403Forbidden, refusal) : next(context);

    // A page whose own name resolves to this machine (DNS rebinding) could otherwise try passwords.
    private Task CheckHostAsync(HttpContext context, RequestDelegate next)
    {
        var host = context.Request.Host.Host.TrimEnd('.');
        return IsKnownHost(host)
            ? next(context)
            : DashboardRoutes.RejectAsync(
                context, StatusCodes.Status421MisdirectedRequest,
                $"this node does not accept the host name '{host}': use its IP address, or add the name with "
                + $"'{Setting.ConfigCommand} set {SettingTable.DashboardHosts.Name} --add NAME'");
    }

    private bool IsKnownHost(string text)
    {
        var (host, latest) = (text.TrimEnd('.'), Settings.Latest);
        var configured = latest.GetAll<string>(SettingTable.DashboardHosts)
            .Concat(latest.GetAll<Uri>(SettingTable.DashboardUrl).SelectMany(url => new[] { url.Host, url.IdnHost }));
        return LanHttpServer.IsLocalHostName(host, Dns.GetHostName())
            || configured.Any(name => host.Equals(name.TrimEnd('.'), StringComparison.OrdinalIgnoreCase));
    }

    private Task AuthenticateAsync(HttpContext context, RequestDelegate next)
    {
        var password = credentials.Password;
        if (password is not null && DashboardRoutes.IsMonitoring(context.Request))
            return CheckTokenAsync(context, next);
        FormOrigin.SetSite(
            context, IsKnownHost, Settings.Latest.GetAll<Uri>(SettingTable.DashboardUrl).FirstOrDefault());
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

    [LoggerMessage(2941, LogLevel.Warning,
        "To set the dashboard's password, open this one-time link, with the host's address if that differs: {Link}")]
    private partial void LogSetupLink(string link);
}
