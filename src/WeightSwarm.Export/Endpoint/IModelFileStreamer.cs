using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Export.Endpoint;

/// <summary>Sends verified bytes of a model's file, fetching those that this node lacks.</summary>
public interface IModelFileStreamer
{
    /// <summary>Writes a byte range of a file to the response body.</summary>
    /// <exception cref="ModelEndpointException">Data is missing or corrupt, and cannot be fetched now.</exception>
    Task SendAsync(ServedModelFile file, ByteRange range, HttpContext context);
}
