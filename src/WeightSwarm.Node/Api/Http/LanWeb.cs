using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using WeightSwarm.Node.Export.Endpoint;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Api.Http;

/// <summary>
/// Models for other machines of the local network, where the owner opens a port for them: the endpoint for tools and
/// nothing else. Machines of the internet get nothing, nor do pages that a browser of the local network shows (DNS
/// rebinding); and the models of a private network stay on this machine.
/// </summary>
internal sealed partial class LanWeb(
    DaemonOptions options, HubEndpoint endpoint, SwarmInbox inbox, ILogger<LanWeb> log) : WebServer("lan")
{
    // No name of the internet ends so (RFC 6762, RFC 8375, and what routers hand out).
    private static readonly string[] OwnEndings =
        [".local", ".lan", ".home", ".internal", ".localdomain", ".home.arpa"];

    private static readonly AddressRule Near = new(Public: false, Private: true, Loopback: true);

    /// <inheritdoc/>
    protected override void Listen(KestrelServerOptions kestrel)
    {
        kestrel.Limits.MaxResponseBufferSize = HubEndpoint.AheadBytes;
        kestrel.Listen(options.BindAddress, options.LanPort ?? 0);
    }

    /// <inheritdoc/>
    protected override void Map(WebApplication app) => app.Run(AnswerAsync);

    /// <inheritdoc/>
    protected override void Started() => LogListens(Port);

    /// <summary>Whether a Host header can only be meant for a machine of a local network.</summary>
    /// <param name="host">Without its port.</param>
    /// <param name="machine">This machine's own name.</param>
    internal static bool IsOwnName(string host, string machine) =>
        host.Length > 0 && (IPAddress.TryParse(host, out _) || !host.Contains('.', StringComparison.Ordinal)
            || host.Equals(machine, StringComparison.OrdinalIgnoreCase)
            || OwnEndings.Any(ending => host.EndsWith(ending, StringComparison.OrdinalIgnoreCase)));

    private async Task AnswerAsync(HttpContext context)
    {
        var host = context.Request.Host.Host;
        if (context.Connection.RemoteIpAddress is not { } remote || !Near.Allows(remote))
            await RefuseAsync(context, StatusCodes.Status403Forbidden, "this port is for the local network alone");
        else if (!IsOwnName(host, Dns.GetHostName()))
            await RefuseAsync(
                context, StatusCodes.Status421MisdirectedRequest,
                "this port answers to the machine's address, or its name in the local network");
        else if (await inbox.IsPrivateAsync(context.RequestAborted))
            await RefuseAsync(
                context, StatusCodes.Status403Forbidden,
                "the models of a private network can be loaded on the machine itself alone");
        else await endpoint.AnswerAsync(context);
    }

    private static Task RefuseAsync(HttpContext context, int status, string message) =>
        HubReply.RefuseAsync(context, new LoadRefusal(status, "", message));

    [LoggerMessage(2911, LogLevel.Information, "Machines of the local network may load models at port {Port}")]
    private partial void LogListens(int port);
}
