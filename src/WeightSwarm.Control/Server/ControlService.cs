using Grpc.Core;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Control.Server;

/// <summary>
/// Builds the gRPC service of the control socket from its handlers. During startup, every call is rejected with an
/// error that shows the progress. Expected failures become statuses that carry the CLI's exit code; other exceptions
/// reach the client without details.
/// </summary>
public sealed class ControlService(
    IEnumerable<IControlHandler> handlers, NodeStore store, StartupProgress startup, Clock clock) : ServiceBinderBase
{
    // Long enough for most daemons to finish starting.
    private static readonly TimeSpan _startupWait = TimeSpan.FromSeconds(1);

    private readonly ServerServiceDefinition.Builder _service = ServerServiceDefinition.CreateBuilder();

    private readonly Dictionary<string, Delegate> _unbound =
        handlers.SelectMany(handler => handler.Rpcs).ToDictionary(rpc => rpc.Name, rpc => rpc.Method);

    /// <summary>Binds every RPC of control.proto. Call it once.</summary>
    /// <exception cref="InvalidOperationException">The handlers do not match control.proto.</exception>
    internal ServerServiceDefinition Build()
    {
        // The generated code calls AddMethod with the types of each RPC, so no reflection is needed.
        V1.Control.BindService(this, serviceImpl: null);
        return _unbound.Count == 0 ? _service.Build() : throw CreateMismatchError(_unbound.Keys.First());
    }

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler)
    {
        Func<TRequest, ServerCallContext, Task<TResponse>> run = Take(method) switch
        {
            Func<TResponse> get => (_, _) => Task.FromResult(get()),
            Func<TRequest, TResponse> get => (request, _) => Task.FromResult(get(request)),
            Func<TRequest, Task<TResponse>> get => (request, _) => get(request),
            Func<CancellationToken, Task<TResponse>> get => (_, call) => get(call.CancellationToken),
            Func<TRequest, CancellationToken, Task<TResponse>> get =>
                (request, call) => get(request, call.CancellationToken),
            Func<TRequest, ServerCallContext, Task<TResponse>> get => get,
            _ => throw CreateMismatchError(method.Name),
        };
        _service.AddMethod(method, (TRequest request, ServerCallContext call) =>
            InvokeAsync(method, request, () => run(request, call)).Unwrap());
    }

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler) =>
        _service.AddMethod(
            method, new ServerStreamingServerMethod<TRequest, TResponse>(BindStream<TRequest, TResponse>(method)));

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler) =>
        _service.AddMethod(method, new DuplexStreamingServerMethod<TRequest, TResponse>(
            BindStream<IAsyncStreamReader<TRequest>, TResponse>(method)));

    private Func<TInput, IServerStreamWriter<TEvent>, ServerCallContext, Task> BindStream<TInput, TEvent>(
        IMethod method) => Take(method) switch
        {
            Func<TInput, IServerStreamWriter<TEvent>, CancellationToken, Task> run =>
                (input, events, call) => InvokeAsync(method, input, () => run(input, events, call.CancellationToken)),
            Func<TInput, IServerStreamWriter<TEvent>, ServerCallContext, Task> run =>
                (input, events, call) => InvokeAsync(method, input, () => run(input, events, call)),
            _ => throw CreateMismatchError(method.Name),
        };

    private Delegate? Take(IMethod method) => _unbound.Remove(method.Name, out var found) ? found : null;

    private static InvalidOperationException CreateMismatchError(string name) =>
        new($"the RPC {name} needs a definition in control.proto and a handler with a matching signature");

    /// <summary>Runs a handler if the daemon is ready, and returns its completed task.</summary>
    private async Task<TTask> InvokeAsync<TTask>(IMethod method, object? request, Func<TTask> handler)
        where TTask : Task
    {
        if (request is V1.ShowVersionRequest) return handler();
        await startup.Ready.WaitAsync(_startupWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // Scripts wait for a daemon by retrying until a command succeeds, so this must fail as it does without one.
        if (!startup.Ready.IsCompleted)
            throw new RpcException(
                new Status(StatusCode.Unavailable, $"the daemon is starting ({startup.Describe()}); try again shortly"),
                new Metadata { { ControlChannel.StartingTrailer, startup.Describe() } });
        clock.ReportActivity();
        try
        {
            TTask task = null!;
            Task RunAsync() => task = handler();
            if (QueryRpcs.Contains(method.Name, request)) await RunAsync();
            else await store.Writability.RunCommandAsync(RunAsync);
            return task;
        }
        catch (Exception e) when (ToExpectedError(e) is { } error)
        {
            throw ToRpc(error);
        }
    }

    /// <summary>Returns the error to report for a handler's exception; null if the exception is a bug.</summary>
    public static CommandException? ToExpectedError(Exception e) => e switch
    {
        CommandException expected => expected,
        StateUnwritableException { Fault.Kind: StateDiskFaultKind.Full } =>
            new CommandException(ErrorCode.NoSpace, e.Message),
        IOException when Disk.Classify(e) == DiskError.Full =>
            new CommandException(ErrorCode.NoSpace, $"{e.Message}; free some space"),
        IOException or UnauthorizedAccessException or TorrentEngineException or NodeStoreException =>
            new CommandException(ErrorCode.Failure, e.Message),
        _ => null,
    };

    private static RpcException ToRpc(CommandException e) => new(
        new Status(ToStatusCode(e.ExitCode), e.Message),
        new Metadata
        {
            { "weightswarm-exit", ((int)e.ExitCode).ToString(CultureInfo.InvariantCulture) },
            { "weightswarm-code", e.Code.ToName() },
        });

    private static StatusCode ToStatusCode(ExitCode exit) => exit switch
    {
        ExitCode.Usage => StatusCode.InvalidArgument,
        ExitCode.NotFound => StatusCode.NotFound,
        ExitCode.Refused => StatusCode.FailedPrecondition,
        ExitCode.VerificationFailed => StatusCode.DataLoss,
        ExitCode.Incomplete => StatusCode.DeadlineExceeded,
        ExitCode.NoSpace => StatusCode.ResourceExhausted,
        _ => StatusCode.Unknown,
    };
}
