using Grpc.Core;
using Grpc.Core.Interceptors;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// Converts expected command failures to gRPC statuses that carry the CLI's exit code. Unexpected exceptions reach the
/// client without details. During startup, calls are rejected with an error that shows the startup progress.
/// </summary>
internal sealed class ControlErrorInterceptor(StartupProgress startup) : Interceptor
{
    // Long enough for most daemons to finish starting.
    private static readonly TimeSpan _startupWait = TimeSpan.FromSeconds(1);

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        InvokeAsync(() => continuation(request, context));

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        InvokeAsync(async () =>
        {
            await continuation(request, responseStream, context);
            return true;
        });

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context, DuplexStreamingServerMethod<TRequest, TResponse> continuation) =>
        InvokeAsync(async () =>
        {
            await continuation(requestStream, responseStream, context);
            return true;
        });

    private async Task<T> InvokeAsync<T>(Func<Task<T>> handler)
    {
        await startup.Ready.WaitAsync(_startupWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // Scripts wait for a daemon by retrying until a command succeeds, so this must fail as it does without one.
        if (!startup.Ready.IsCompleted)
            throw new RpcException(
                new Status(StatusCode.Unavailable, $"the daemon is starting ({startup.Describe()}); try again shortly"),
                new Metadata { { ControlChannel.StartingTrailer, startup.Describe() } });
        try
        {
            return await handler();
        }
        catch (Exception e) when (ToExpectedError(e) is { } error)
        {
            throw ToRpc(error);
        }
    }

    /// <summary>Returns the error to report for a handler's exception; null if the exception is a bug.</summary>
    internal static CommandException? ToExpectedError(Exception e) => e switch
    {
        CommandException expected => expected,
        IOException when DiskErrorClassifier.IsNoSpace(e) =>
            new CommandException(CommandExitCode.NoSpace, "no-space", $"{e.Message}; free some space"),
        IOException or UnauthorizedAccessException or TorrentEngineException =>
            new CommandException(CommandExitCode.Failure, "failure", e.Message),
        _ => null,
    };

    private static RpcException ToRpc(CommandException e) => new(
        new Status(ToStatusCode(e.Exit), e.Message),
        new Metadata
        {
            { "weightswarm-exit", ((int)e.Exit).ToString(CultureInfo.InvariantCulture) },
            { "weightswarm-code", e.Code },
        });

    private static StatusCode ToStatusCode(CommandExitCode exit) => exit switch
    {
        CommandExitCode.Usage => StatusCode.InvalidArgument,
        CommandExitCode.NotFound => StatusCode.NotFound,
        CommandExitCode.Refused => StatusCode.FailedPrecondition,
        CommandExitCode.VerificationFailed => StatusCode.DataLoss,
        CommandExitCode.Incomplete => StatusCode.DeadlineExceeded,
        CommandExitCode.NoSpace => StatusCode.ResourceExhausted,
        _ => StatusCode.Unknown,
    };
}
