using Grpc.AspNetCore.Server;
using Microsoft.Extensions.DependencyInjection;

namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>Prepares a listener for a gRPC service.</summary>
internal static class GrpcHostingExtensions
{
    /// <summary>
    /// Adds gRPC with compression disabled, because a small compressed message could expand without limit.
    /// </summary>
    /// <param name="services">The services of one listener. The limit applies to all of them.</param>
    /// <param name="maxMessageBytes">A message that declares a larger size is rejected before it is read.</param>
    public static void AddPlainGrpc(this IServiceCollection services, int maxMessageBytes)
    {
        services.AddGrpc(options => options.MaxReceiveMessageSize = maxMessageBytes);
        // gRPC adds gzip and deflate to an empty list during configuration, so clear the list afterwards.
        services.PostConfigure<GrpcServiceOptions>(options => options.CompressionProviders.Clear());
    }
}
