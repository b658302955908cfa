using Grpc.AspNetCore.Server.Model;
using Grpc.Core;

namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>
/// Registers a gRPC service's methods with ASP.NET Core. Replaces the default binder, which spends a tenth of the
/// daemon's startup time reflecting over method attributes that no service here has.
/// </summary>
internal sealed class GrpcServiceBinding(ServerServiceDefinition service) : IServiceMethodProvider<GrpcServiceBinding>
{
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<GrpcServiceBinding> context) =>
        service.BindService(new Binder(context));

    private sealed class Binder(ServiceMethodProviderContext<GrpcServiceBinding> context) : ServiceBinderBase
    {
        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler) =>
            context.AddUnaryMethod(method, [], (_, request, call) => handler!(request, call));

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
