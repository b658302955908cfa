using Grpc.Core;

namespace WeightSwarm.Web.Dashboard;

/// <summary>Stands in for the client of a streaming handler. It keeps the first event and drops the rest.</summary>
internal sealed class FirstEventWriter<T> : IServerStreamWriter<T>
{
    private readonly TaskCompletionSource<T> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<T> First => _first.Task;

    public WriteOptions? WriteOptions { get; set; }

    public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

    public Task WriteAsync(T message, CancellationToken cancellationToken)
    {
        _first.TrySetResult(message);
        return Task.CompletedTask;
    }
}
