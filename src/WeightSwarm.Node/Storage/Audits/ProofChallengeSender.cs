using System.Threading.Channels;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Base class for loops that send one kind of proof challenge to peers and always report the outcome to the swarm core.
/// </summary>
/// <typeparam name="TRequest">The core output that requests the challenge.</typeparam>
internal abstract class ProofChallengeSender<TRequest>(SwarmCoreWorkQueue inbox, BackgroundFailureHandler failure)
    : BackgroundLoop(failure)
    where TRequest : CoreOutput
{
    private readonly Channel<TRequest> _queue =
        Channel.CreateUnbounded<TRequest>(new UnboundedChannelOptions { SingleReader = true });

    protected virtual int MaxConcurrent => 16;

    public void Enqueue(TRequest request) => _queue.Writer.TryWrite(request);

    /// <summary>Sends a challenge and returns its outcome, even without a response, as a swarm core input.</summary>
    protected abstract Task<CoreInput> RunChallengeAsync(TRequest request, CancellationToken cancellation);

    protected sealed override Task ExecuteAsync(CancellationToken stopping) => Parallel.ForEachAsync(
        _queue.Reader.ReadAllAsync(stopping),
        new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrent, CancellationToken = stopping },
        async (request, cancellation) => inbox.Post(await RunChallengeAsync(request, cancellation)));
}
