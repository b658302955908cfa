using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>open</c> and <c>dashboard</c>, which give access to the daemon from a browser.</summary>
internal sealed class DashboardCommandHandler(
    DaemonOptions options, DashboardAuthenticator auth, DashboardCredentials credentials, DashboardSessions sessions,
    SignInThrottle throttle, ExternalUrlFinder addresses, HttpServerPorts port, SwarmHandle swarm)
{
    public Task<OpenWebReply> OpenAsync(OpenWebRequest request)
    {
        var (link, access) = (auth.CreateLink(), Describe(request.User));
        return Task.FromResult(new OpenWebReply
        {
            Address = link,
            Port = (uint)port.Loopback,
            RemoteAddress = access is { HasPassword: true, Url.Length: > 0 }
                ? $"{access.Url}/{new Uri(link).Query}" : "",
            Access = access,
        });
    }

    public async Task<DashboardReply> ShowAsync(ShowDashboardRequest request, CancellationToken cancellation)
    {
        var reply = Describe(request.User);
        reply.EndpointUrl = addresses.FindEndpointUrl(request.User ?? new UserLocation());
        reply.EndpointPrivate = options.LanPort is not null && swarm.IsPrivate;
        return reply;
    }

    public Task<DashboardReply> SetPasswordAsync(SetDashboardPasswordRequest request)
    {
        credentials.SetPassword(request.Remove ? null : request.Password);
        throttle.Reset();
        return Task.FromResult(Describe(request.User));
    }

    public Task<DashboardReply> SetTokenAsync(SetMetricsTokenRequest request)
    {
        var token = "";
        if (request.Remove) credentials.RemoveToken();
        else token = credentials.CreateToken();
        var reply = Describe(request.User);
        reply.Token = token;
        return Task.FromResult(reply);
    }

    private DashboardReply Describe(UserLocation? user) => new()
    {
        Port = (uint)port.Loopback,
        Listen = options.DashboardListen is { } listen ? $"{new IPEndPoint(listen.Address, port.Dashboard)}" : "",
        Url = addresses.FindDashboardUrl(user ?? new UserLocation()),
        HasPassword = credentials.Password is not null,
        PasswordFile = credentials.PasswordFile,
        HasToken = credentials.HasToken,
        Sessions = (uint)sessions.Count,
    };
}
