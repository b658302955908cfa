using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace WeightSwarm.Web.Http;

/// <summary>A component that serves its own routes on the dashboard's servers.</summary>
internal interface IHttpRouteProvider
{
    /// <summary>
    /// Maps the component's routes, once on <see cref="LoopbackHttpServer"/> and once on
    /// <see cref="RemoteDashboardServer"/>. A GET handler must change nothing, because any user of this machine can
    /// call it. Other methods arrive only from a signed-in user's forms.
    /// </summary>
    void Map(WebApplication app);
}

/// <summary>The middleware that decides which of this machine's users may reach the local server's routes.</summary>
internal interface ILocalUserGuard
{
    /// <summary>Passes the request on if its user is admitted; otherwise sends status 403.</summary>
    Task HandleAsync(HttpContext context, RequestDelegate next);
}

/// <summary>The middleware that requires remote users to sign in before they reach any route.</summary>
internal interface IRemoteSignIn
{
    /// <summary>Passes the request on if the user is signed in; otherwise handles the sign-in.</summary>
    Task HandleAsync(HttpContext context, PasswordHash? password, RequestDelegate next);
}
