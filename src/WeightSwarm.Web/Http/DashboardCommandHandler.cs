using WeightSwarm.Control.Server;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Web.Http;

/// <summary>Handles <c>open</c> and <c>dashboard</c>, which give access to the daemon from a browser.</summary>
internal sealed class DashboardCommandHandler(
    DashboardAuthenticator authenticator, DashboardCredentials credentials, DashboardSessions sessions,
    SignInThrottle throttle, ExternalUrlFinder urls, SwarmHandle swarm) : IControlHandler
{
    public IEnumerable<Rpc> Rpcs =>
    [
        new("OpenWeb", Open),
        new("ShowDashboard", Show),
        new("SetDashboardPassword", SetPassword),
        new("SetMetricsToken", SetToken),
    ];

    public OpenWebReply Open(OpenWebRequest request)
    {
        var (link, access) = (authenticator.CreateLink(), Describe(request.User));
        var remote = access is { HasPassword: true, Url.Length: > 0 } ? $"{access.Url}/{new Uri(link).Query}" : "";
        if (access.Port == 0 && remote.Length == 0)
            throw new CommandException(
                ErrorCode.Setup,
                "the dashboard's port (network.http-port) is unavailable: `weightswarm status` says why");
        return new OpenWebReply
        {
            Address = access.Port == 0 ? remote : link,
            Port = access.Port,
            RemoteAddress = remote,
            Access = access,
        };
    }

    public DashboardReply Show(ShowDashboardRequest request)
    {
        var reply = Describe(request.User);
        reply.EndpointUrl = urls.FindEndpointUrl(request.User ?? new UserLocation());
        reply.EndpointPrivate = urls.ServesLan && swarm.IsPrivate;
        return reply;
    }

    public DashboardReply SetPassword(SetDashboardPasswordRequest request)
    {
        credentials.SetPassword(request.Remove ? null : request.Password);
        throttle.Reset();
        return Describe(request.User);
    }

    public DashboardReply SetToken(SetMetricsTokenRequest request)
    {
        var token = "";
        if (request.Remove) credentials.RemoveToken();
        else token = credentials.CreateToken();
        var reply = Describe(request.User);
        reply.Token = token;
        return reply;
    }

    private DashboardReply Describe(UserLocation? user) => new(urls.DescribeDashboard(user ?? new UserLocation()))
    {
        HasPassword = credentials.Password is not null,
        PasswordFile = credentials.PasswordFile,
        HasToken = credentials.HasToken,
        Sessions = (uint)sessions.Count,
    };
}
