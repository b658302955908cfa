using Grpc.AspNetCore.Server;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;

namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// Registers a gRPC service's methods with ASP.NET Core. Replaces the default binder, which spends a tenth of the
/// daemon's startup time reflecting over method attributes that no service here has.
/// </summary>
public sealed class GrpcMethodRegistration(ServerServiceDefinition[] services)
    : IServiceMethodProvider<GrpcMethodRegistration>
{
    /// <inheritdoc/>
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<GrpcMethodRegistration> context)
    {
        foreach (var service in services) service.BindService(new Binder(context));
    }

    private static Marshaller<object> RemoveType<T>(Marshaller<T> marshaller) where T : class => new(
        (message, context) => marshaller.ContextualSerializer((T)message, context), marshaller.ContextualDeserializer);

    private static async Task<object> GetResultAsync(Task task, Func<Task, object> getResult)
    {
        await task;
        return getResult(task);
    }

    private sealed class Binder(ServiceMethodProviderContext<GrpcMethodRegistration> context) : ServiceBinderBase
    {
        // Most methods are unary. With their own message types, native code would build gRPC's generic classes again
        // for each of them at every start.
        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler)
        {
            var untyped = new Method<object, object>(
                method.Type, method.ServiceName, method.Name,
                RemoveType(method.RequestMarshaller), RemoveType(method.ResponseMarshaller));
            context.AddUnaryMethod(untyped, [], (_, request, call) =>
                GetResultAsync(handler!((TRequest)request, call), task => ((Task<TResponse>)task).Result));
        }

        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler) =>
            context.AddServerStreamingMethod(
                method, [], (_, request, responses, call) => handler!(request, responses, call));

        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, ClientStreamingServerMethod<TRequest, TResponse>? handler) =>
            context.AddClientStreamingMethod(method, [], (_, requests, call) => handler!(requests, call));

        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler) =>
            context.AddDuplexStreamingMethod(
                method, [], (_, requests, responses, call) => handler!(requests, responses, call));
    }
}

/// <summary>Hosts gRPC services in Kestrel.</summary>
public static class GrpcHostingExtensions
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

    /// <summary>Registers all of a listener's services, to be mapped as <see cref="GrpcMethodRegistration"/>.</summary>
    public static IServiceCollection AddGrpcServices(
        this IServiceCollection services, params ServerServiceDefinition[] definitions)
    {
        var binding = new GrpcMethodRegistration(definitions);
        return services.AddSingleton(binding).AddSingleton<IServiceMethodProvider<GrpcMethodRegistration>>(binding);
    }
}
