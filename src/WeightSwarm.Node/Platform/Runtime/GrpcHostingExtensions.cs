using Grpc.AspNetCore.Server;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;

namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>Registers gRPC and a gRPC service with a web server's service container.</summary>
internal static class GrpcHostingExtensions
{
    /// <summary>
    /// Adds gRPC with compression disabled, because a small compressed message could expand without limit. The size
    /// limit covers all of the listener's services; a message that declares a larger size is rejected unread.
    /// </summary>
    public static void AddPlainGrpc(this IServiceCollection services, int maxMessageBytes)
    {
        services.AddGrpc(options => options.MaxReceiveMessageSize = maxMessageBytes);
        // gRPC adds gzip and deflate to an empty list during configuration, so clear the list afterwards.
        services.PostConfigure<GrpcServiceOptions>(options => options.CompressionProviders.Clear());
    }

    /// <summary>Registers the listener's only service, to be mapped as <see cref="GrpcServiceBinding"/>.</summary>
    public static IServiceCollection AddGrpcService(this IServiceCollection services, ServerServiceDefinition service)
    {
        var binding = new GrpcServiceBinding(service);
        return services.AddSingleton(binding).AddSingleton<IServiceMethodProvider<GrpcServiceBinding>>(binding);
    }
}
