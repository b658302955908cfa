using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Http;

/// <summary>
/// Serves the model download API to the local network, if the owner has configured a port for it. Rejects clients on
/// the internet, public host names (to prevent DNS rebinding) and all requests for a private network's models.
/// </summary>
internal sealed partial class LanHttpServer(
    DaemonOptions options, HubApiEndpoint endpoint, SwarmHandle swarm, HttpServerPorts ports, LanAddressClassifier lan,
    LiveSettings settings, HttpServerProblems problems, ILogger<LanHttpServer> log)
    : OptionalHttpServer("LAN", SettingTable.LanPort, settings, problems)
{
    // Suffixes that no public name has (RFC 6762, RFC 8375 and common router defaults).
    private static readonly string[] _localSuffixes =
        [".local", ".lan", ".home", ".internal", ".localdomain", ".home.arpa"];

    protected override IPEndPoint? ConfiguredAddress =>
        options.LanPort is { } port ? new IPEndPoint(options.BindAddress, port) : null;

    protected override void Listen(KestrelServerOptions kestrel)
    {
        kestrel.Limits.MaxResponseBufferSize = HubApiEndpoint.ReadAheadBytes;
        kestrel.Limits.MaxConcurrentConnections = FileDescriptorBudget.Current.GetLanConnections(options);
        kestrel.Listen(Address!);
    }

    // Only local clients are served, and containers on this machine reach the address through another interface.
    protected override void AddServices(IServiceCollection services) => services
        .AddSingleton<IConnectionListenerFactory>(new InterfaceBoundListenerFactory(options, isLan: true));

    protected override void Map(WebApplication app) => app.Run(HandleAsync);

    protected override void OnStarted()
    {
        ports.Lan = Port;
        LogListening(Port);
    }

    protected override void OnStopped() => ports.Lan = 0;

    /// <summary>Whether a Host header, given without its port, can only refer to a local network machine.</summary>
    internal static bool IsLocalHostName(string host, string machine) =>
        host.Length > 0 && (IPAddress.TryParse(host, out _) || !host.Contains('.', StringComparison.Ordinal)
            || host.Equals(machine, StringComparison.OrdinalIgnoreCase)
            || _localSuffixes.Any(suffix => host.EndsWith(suffix, StringComparison.OrdinalIgnoreCase)));

    private async Task HandleAsync(HttpContext context)
    {
        var host = context.Request.Host.Host;
        if (lan.ExplainRefusal(context, remedy: "use a VPN") is { } refusal)
            await RejectAsync(context, StatusCodes.Status403Forbidden, refusal);
        else if (!IsLocalHostName(host, Dns.GetHostName()))
            await RejectAsync(
                context, StatusCodes.Status421MisdirectedRequest,
                "this host name is not accepted: use the machine's IP address or its name on the local network");
        else if (swarm.IsPrivate)
            await RejectAsync(
                context, StatusCodes.Status403Forbidden,
                "this node is in a private network, so it serves models only to programs on its own machine");
        else await endpoint.HandleAsync(context);
    }

    private static Task RejectAsync(HttpContext context, int status, string message) =>
        HubResponseWriter.WriteErrorAsync(context, new ModelEndpointException(status, "", message));

    [LoggerMessage(2911, LogLevel.Information, "Serving models to the local network on port {Port}")]
    private partial void LogListening(int port);
}
