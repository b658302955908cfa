using System.Threading.Channels;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Answers one kind of challenge of other members, one after the other, since each costs reading. Challenges and
/// answers travel on the gossip streams, so that a holder that nobody can dial proves as well as any.
/// </summary>
/// <typeparam name="TChallenge">The challenge, read and within its limits.</typeparam>
internal abstract class Answerer<TChallenge>(int maxQueued, HostFailure failure) : BackgroundLoop(failure)
    where TChallenge : class
{
    private readonly Channel<Asked> _queue = Channel.CreateBounded<Asked>(
        new BoundedChannelOptions(maxQueued) { SingleReader = true, FullMode = BoundedChannelFullMode.Wait });

    private sealed record Asked(TChallenge Challenge, NodeId Peer, Action<Frame> Send);

    /// <summary>A challenge came in; one that breaks the limits is dropped.</summary>
    public void Serve(Challenge message, NodeId peer, Action<Frame> send)
    {
        if (Read(message) is not { } challenge) return;
        if (!MayAsk(peer) || !_queue.Writer.TryWrite(new Asked(challenge, peer, send))) Refused(challenge, peer);
    }

    /// <summary>The challenge; null for one that breaks the limits.</summary>
    protected abstract TChallenge? Read(Challenge message);

    /// <summary>Takes one challenge from what the peer may still ask.</summary>
    protected virtual bool MayAsk(NodeId peer) => true;

    /// <summary>Notes that a challenge gets no answer, as the peer or all together ask too much.</summary>
    protected abstract void Refused(TChallenge challenge, NodeId peer);

    /// <summary>The signed answer; null for a peer that gets none.</summary>
    protected abstract Task<Answer?> AnswerAsync(TChallenge challenge, NodeId peer, CancellationToken stopping);

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync(CancellationToken stopping)
    {
        await foreach (var asked in _queue.Reader.ReadAllAsync(stopping))
            if (await AnswerAsync(asked.Challenge, asked.Peer, stopping) is { } answer)
                asked.Send(new Frame { Answer = answer });
    }
}
