using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace WeightSwarm.Node.Api.Http;

/// <summary>A component that serves its own routes on the dashboard's servers.</summary>
internal interface IHttpRouteProvider
{
    /// <summary>
    /// Maps the component's routes; called for both the local and the remote server. A GET handler must change nothing,
    /// because any user of this machine can call it. Other methods arrive only from a signed-in user's forms.
    /// </summary>
    void Map(WebApplication app);
}

/// <summary>The middleware that keeps remote users who have not signed in away from all routes.</summary>
internal interface IRemoteSignIn
{
    /// <summary>Passes a signed-in user's request on, and responds to any other itself.</summary>
    Task HandleAsync(HttpContext context, PasswordHash password, RequestDelegate next);
}
