using Microsoft.AspNetCore.Builder;

namespace WeightSwarm.Node.Api.Http;

/// <summary>A component that serves its own routes on the local HTTP server.</summary>
internal interface IHttpRouteProvider
{
    /// <summary>Maps the component's routes. Requests come from this machine and have a loopback Host header.</summary>
    void Map(WebApplication app);
}
