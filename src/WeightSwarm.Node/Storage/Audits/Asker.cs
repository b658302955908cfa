using System.Threading.Channels;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Puts one kind of question that the core has to the nodes that it is about, and tells the core what came of each,
/// always.
/// </summary>
/// <typeparam name="TAsk">The question, as the core asks it.</typeparam>
internal abstract class Asker<TAsk>(SwarmInbox inbox, HostFailure failure) : BackgroundLoop(failure)
    where TAsk : CoreOutput
{
    private readonly Channel<TAsk> _queue =
        Channel.CreateUnbounded<TAsk>(new UnboundedChannelOptions { SingleReader = true });

    /// <summary>How many questions are out at once.</summary>
    protected virtual int MaxAtOnce => 16;

    /// <summary>Queues a question.</summary>
    public void Ask(TAsk ask) => _queue.Writer.TryWrite(ask);

    /// <summary>Asks, judges the answer or its absence, and says it as the core wants to hear it.</summary>
    protected abstract Task<CoreInput> JudgeAsync(TAsk ask, CancellationToken cancellation);

    /// <inheritdoc/>
    protected sealed override Task ExecuteAsync(CancellationToken stopping) => Parallel.ForEachAsync(
        _queue.Reader.ReadAllAsync(stopping),
        new ParallelOptions { MaxDegreeOfParallelism = MaxAtOnce, CancellationToken = stopping },
        async (ask, cancellation) => inbox.Post(await JudgeAsync(ask, cancellation)));
}
