using System.Threading.Channels;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Base class for background loops that challenge peers to prove that they have data. Each loop sends one kind of
/// challenge, and always reports the outcome to the node's protocol state machine.
/// </summary>
/// <typeparam name="TRequest">The state machine output that requests the challenge.</typeparam>
internal abstract class AuditSenderLoop<TRequest>(SwarmHandle swarm)
    : BackgroundLoop
    where TRequest : CoreOutput
{
    private readonly Channel<TRequest> _queue =
        Channel.CreateUnbounded<TRequest>(new UnboundedChannelOptions { SingleReader = true });

    protected virtual int MaxConcurrent => 16;

    public void Enqueue(TRequest request) => _queue.Writer.TryWrite(request);

    /// <summary>Challenges a peer. Returns an outcome even if the peer does not respond.</summary>
    protected abstract Task<CoreInput> RunChallengeAsync(TRequest request, CancellationToken cancellation);

    protected sealed override Task ExecuteAsync(CancellationToken stopping) => Parallel.ForEachAsync(
        _queue.Reader.ReadAllAsync(stopping),
        new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrent, CancellationToken = stopping },
        async (request, cancellation) => swarm.Post(await RunChallengeAsync(request, cancellation)));
}
