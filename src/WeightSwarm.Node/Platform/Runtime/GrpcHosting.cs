using Grpc.AspNetCore.Server;
using Microsoft.Extensions.DependencyInjection;

namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>Prepares a listener for a gRPC service.</summary>
internal static class GrpcHosting
{
    /// <summary>
    /// Adds gRPC that neither sends nor takes compressed messages: a small one could unfold into any amount of memory.
    /// </summary>
    /// <param name="services">The services of one listener: the limit holds for all that it serves.</param>
    /// <param name="maxMessageBytes">A received message that says it is larger is refused before it is read.</param>
    public static void AddPlainGrpc(this IServiceCollection services, int maxMessageBytes)
    {
        services.AddGrpc(options => options.MaxReceiveMessageSize = maxMessageBytes);
        // gRPC fills an empty list with gzip and deflate when it configures itself, so the list is emptied after that.
        services.PostConfigure<GrpcServiceOptions>(options => options.CompressionProviders.Clear());
    }
}
