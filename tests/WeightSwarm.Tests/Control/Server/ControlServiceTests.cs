using System.Runtime.CompilerServices;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Control;
using WeightSwarm.Control.Server;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.V1;
using WeightSwarm.Web;

namespace WeightSwarm.Tests.Control.Server;

public sealed class ControlServiceTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly NodeStore _store;
    private readonly StartupProgress _startup = new();

    private readonly List<Rpc> _rpcs =
    [
        .. new ServiceCollection().AddControl().AddWeb()
            .Where(service => service.ServiceType == typeof(IControlHandler))
            .SelectMany(service => ((IControlHandler)service.ImplementationFactory!(new HollowServices())).Rpcs),
    ];

    public ControlServiceTests() => _store = StoreFiles.Open(_folder);

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Queries_AreRpcs() => Assert.Empty(QueryRpcs.Names.Except(_rpcs.Select(rpc => rpc.Name)));

    [Fact]
    public void EveryRpc_IsBound() =>
        Assert.Equal(V1.Control.Descriptor.Methods.Select(method => method.Name).Order(), Bind().Keys.Order());

    [Fact]
    public async Task EveryRpc_IsRejected_DuringStartup()
    {
        var errors =
            await Task.WhenAll(Bind().Values.Select(call => Assert.ThrowsAsync<RpcException>(() => call(null))));

        Assert.All(errors, error =>
        {
            Assert.Equal(StatusCode.Unavailable, error.StatusCode);
            Assert.Equal("0 of 0 models loaded", error.Trailers.GetValue(ControlChannel.StartingTrailer));
        });
    }

    // All other RPCs are open to whoever may use the socket.
    [Fact]
    public void RpcsThatPublishFilesOrRunPrograms_AreToldTheCaller() => Assert.Equal(
        ["Add", "AddReceiver", "Adopt", "Preview", "Publish"],
        _rpcs.Where(rpc => rpc.Method.Method.GetParameters().Any(p => p.ParameterType == typeof(ServerCallContext)))
            .Select(rpc => rpc.Name).Order());

    [Fact]
    public async Task UnknownCaller_MayNotAddAProgram()
    {
        _startup.SetReady();

        var error = await Assert.ThrowsAsync<RpcException>(
            () => Bind()["AddReceiver"](new AddReceiverRequest { Address = "/bin/true" }));

        Assert.Equal(StatusCode.FailedPrecondition, error.StatusCode);
        Assert.Equal("not-permitted", error.Trailers.GetValue("weightswarm-code"));
    }

    [Theory]
    [InlineData("Ping")]
    [InlineData("Verify")]
    [InlineData("Transfer")]
    public async Task OnlyExpectedFailures_ReachTheClient(string name)
    {
        Exception failure = new CommandException(ErrorCode.BadName, "no such name");
        Replace("Ping", (CancellationToken _) => Task.FromException<PingReply>(failure));
        Replace("Verify", (VerifyRequest _, IServerStreamWriter<VerifyEvent> _, CancellationToken _) =>
            Task.FromException(failure));
        Replace(
            "Transfer",
            (IAsyncStreamReader<TransferRequest> _, IServerStreamWriter<TransferEvent> _, CancellationToken _) =>
                Task.FromException(failure));
        _startup.SetReady();
        var call = Bind()[name];

        var error = await Assert.ThrowsAsync<RpcException>(() => call(null));
        Assert.Equal((StatusCode.InvalidArgument, "no such name"), (error.StatusCode, error.Status.Detail));
        Assert.Equal($"{(int)ExitCode.Usage}", error.Trailers.GetValue("weightswarm-exit"));
        Assert.Equal("bad-name", error.Trailers.GetValue("weightswarm-code"));

        // gRPC hides the message of any exception but its own.
        failure = new InvalidOperationException();
        await Assert.ThrowsAsync<InvalidOperationException>(() => call(null));
    }

    [Theory]
    [InlineData("Ping")]
    [InlineData("Verify")]
    [InlineData("NoSuchRpc")]
    public void HandlerThatMatchesNoRpc_FailsAtStartup(string name)
    {
        Replace(name, () => new StatusReply());

        Assert.Contains(name, Assert.Throws<InvalidOperationException>(Bind).Message);
    }

    [Fact]
    public void RpcWithoutHandler_FailsAtStartup()
    {
        _rpcs.RemoveAll(rpc => rpc.Name == "Pin");

        Assert.Contains("Pin", Assert.Throws<InvalidOperationException>(Bind).Message);
    }

    private void Replace(string name, Delegate method)
    {
        _rpcs.RemoveAll(rpc => rpc.Name == name);
        _rpcs.Add(new Rpc(name, method));
    }

    private Dictionary<string, Func<object?, Task>> Bind()
    {
        var collector = new CallCollector();
        new ControlService([new Handler(_rpcs)], _store, _startup, new Clock(TimeProvider.System)).Build()
            .BindService(collector);
        return collector.Calls;
    }

    private sealed record Handler(IEnumerable<Rpc> Rpcs) : IControlHandler;

    /// <summary>Creates real handlers with uninitialised dependencies, which is enough to bind them.</summary>
    private sealed class HollowServices : IServiceProvider
    {
        public object GetService(Type serviceType)
        {
            var constructor = serviceType.GetConstructors().Single();
            return constructor.Invoke([.. constructor.GetParameters().Select(parameter => parameter.ParameterType)
                .Select(type => type.IsAbstract ? null : RuntimeHelpers.GetUninitializedObject(type))]);
        }
    }

    private sealed class CallCollector : ServiceBinderBase
    {
        public Dictionary<string, Func<object?, Task>> Calls { get; } = [];

        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler) =>
            Calls.Add(method.Name, request => handler!((TRequest)request!, new AnonymousCall()));

        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler) =>
            Calls.Add(method.Name, request => handler!((TRequest)request!, null!, new AnonymousCall()));

        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler) =>
            Calls.Add(method.Name, _ => handler!(null!, null!, new AnonymousCall()));
    }

    /// <summary>A call without a socket, so that its user is unknown.</summary>
    private sealed class AnonymousCall : ServerCallContext
    {
        public AnonymousCall() => UserState["__HttpContext"] = new DefaultHttpContext();

        protected override string MethodCore => "";
        protected override string HostCore => "";
        protected override string PeerCore => "";
        protected override DateTime DeadlineCore => DateTime.MaxValue;
        protected override Metadata RequestHeadersCore => [];
        protected override CancellationToken CancellationTokenCore => CancellationToken.None;
        protected override Metadata ResponseTrailersCore => [];
        protected override Status StatusCore { get; set; }
        protected override WriteOptions? WriteOptionsCore { get; set; }
        protected override AuthContext AuthContextCore => new(null, []);

        protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => Task.CompletedTask;

        protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
            throw new NotSupportedException();
    }
}
