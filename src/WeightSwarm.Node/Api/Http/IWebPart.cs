using Microsoft.AspNetCore.Builder;

namespace WeightSwarm.Node.Api.Http;

/// <summary>Something that answers on the local web, under addresses of its own.</summary>
internal interface IWebPart
{
    /// <summary>Says what answers where. Who asks is on this machine, and named it as its own.</summary>
    void Map(WebApplication app);
}
