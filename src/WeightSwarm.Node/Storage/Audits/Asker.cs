using System.Threading.Channels;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Sends one kind of challenge on behalf of the core, and always reports the outcome back to it.</summary>
/// <typeparam name="TAsk">The core output that requests the challenge.</typeparam>
internal abstract class Asker<TAsk>(SwarmInbox inbox, HostFailure failure) : BackgroundLoop(failure)
    where TAsk : CoreOutput
{
    private readonly Channel<TAsk> _queue =
        Channel.CreateUnbounded<TAsk>(new UnboundedChannelOptions { SingleReader = true });

    /// <summary>Maximum number of concurrent challenges.</summary>
    protected virtual int MaxAtOnce => 16;

    /// <summary>Queues a challenge.</summary>
    public void Ask(TAsk ask) => _queue.Writer.TryWrite(ask);

    /// <summary>
    /// Sends a challenge, evaluates the answer or its absence, and returns the result as a core input.
    /// </summary>
    protected abstract Task<CoreInput> JudgeAsync(TAsk ask, CancellationToken cancellation);

    /// <inheritdoc/>
    protected sealed override Task ExecuteAsync(CancellationToken stopping) => Parallel.ForEachAsync(
        _queue.Reader.ReadAllAsync(stopping),
        new ParallelOptions { MaxDegreeOfParallelism = MaxAtOnce, CancellationToken = stopping },
        async (ask, cancellation) => inbox.Post(await JudgeAsync(ask, cancellation)));
}
