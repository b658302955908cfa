using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>
/// Unless the network is public, admits to the local HTTP server only root, the daemon's user and group, and those who
/// have signed in. The dashboard's pages are covered too, because a model's ID is enough to fetch it by BitTorrent.
/// </summary>
internal sealed class LocalUserGuard(SwarmHandle swarm, DashboardAuthenticator authenticator) : ILocalUserGuard
{
    private const string Rule = "outside a public network, only the node's own user and group may use this port";

    private static readonly object _admittedKey = new();

    public Task HandleAsync(HttpContext context, RequestDelegate next)
    {
        if (!swarm.IsPrivate || IsOpenToAll(context.Request) || authenticator.IsOwner(context.Request))
            return next(context);
        var connection = context.Features.GetRequiredFeature<IConnectionItemsFeature>().Items;
        if (connection.ContainsKey(_admittedKey)) return next(context);
        var user = FindUser(context.Connection);
        if (user is null || !IsAdmitted(user, FileOwner.CurrentUserId, FileOwner.CurrentGroupId))
            return RejectAsync(context, user);
        connection[_admittedKey] = true;
        return next(context);
    }

    // A user without an account has no known groups.
    internal static bool IsAdmitted(UnixUser user, uint ownUser, uint ownGroup) => user.Id == 0 || user.Id == ownUser
        || (SecretFiles.TrustsGroup && user.Name.Length > 0 && user.Groups.Contains(ownGroup));

    private static bool IsOpenToAll(HttpRequest request) => DashboardRoutes.IsMonitoring(request)
        || DashboardSignInEndpoint.GetLinkKey(request) is not null || DashboardAssets.IsRequested(request);

    private static UnixUser? FindUser(ConnectionInfo ends) => TcpSocketOwner.Find(
        new IPEndPoint(ends.RemoteIpAddress!, ends.RemotePort), new IPEndPoint(ends.LocalIpAddress!, ends.LocalPort))
        is { } id ? UnixUser.Find(id) : null;

    private static Task RejectAsync(HttpContext context, UnixUser? user)
    {
        if (!CrossSiteRequestDetector.IsBrowser(context.Request))
            return HubResponseWriter.WriteErrorAsync(
                context, new ModelEndpointException(StatusCodes.Status403Forbidden, "", $"{Rule}; {Advise(user)}"));
        var message = ContainerEnvironment.ToHostCommands(
            $"{Rule}; to sign in, run `{ContainerEnvironment.Sudo}weightswarm open`");
        return DashboardPageSender.SendAsync(
            context, StatusCodes.Status403Forbidden,
            DashboardPage.FromError(new CommandException(ErrorCode.NotLetIn, message)) with { RefreshSeconds = 0 });
    }

    private static string Advise(UnixUser? user)
    {
        if (user is null)
            return "the connection's user is unknown, so run the program on the node's own machine, or get the " +
                "model with `weightswarm restore`";
        if (ContainerEnvironment.IsCurrent || user.Name.Length == 0
            || UnixUser.FindGroupName(FileOwner.CurrentGroupId) is not { } group)
            return FormattableString.Invariant($"run the program with user ID {FileOwner.CurrentUserId}");
        return $"to let {user.Name} load models and control the node, run " +
            $"`sudo gpasswd --add {ShellQuoting.Quote(user.Name)} {ShellQuoting.Quote(group)}`";
    }
}
