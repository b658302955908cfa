using System.Threading.Channels;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Base class for loops that answer one kind of proof challenge from peers, one at a time because each reads from disk.
/// Challenges and responses use the gossip streams, so a node behind NAT can respond too.
/// </summary>
/// <typeparam name="TChallenge">The parsed and validated challenge.</typeparam>
internal abstract class AuditResponderLoop<TChallenge>(int maxQueued)
    : BackgroundLoop
    where TChallenge : class
{
    private readonly Channel<(TChallenge Challenge, NodeId Peer, Action<Frame> Send)> _queue =
        Channel.CreateBounded<(TChallenge, NodeId, Action<Frame>)>(
            new BoundedChannelOptions(maxQueued) { SingleReader = true, FullMode = BoundedChannelFullMode.Wait });

    /// <summary>Queues a challenge, unless it is malformed, over the peer's rate limit or the queue is full.</summary>
    public void Serve(Challenge message, NodeId peer, Action<Frame> send)
    {
        if (Parse(message) is not { } challenge) return;
        if (!TryAdmit(challenge, peer) || !_queue.Writer.TryWrite((challenge, peer, send))) OnRejected(challenge, peer);
    }

    /// <summary>Parses a challenge; null if it is malformed or asks for too much data.</summary>
    protected abstract TChallenge? Parse(Challenge message);

    /// <summary>Charges one challenge to the peer's budget. Returns false if the budget is used up.</summary>
    protected virtual bool TryAdmit(TChallenge challenge, NodeId peer) => true;

    /// <summary>Called when a challenge is dropped because the peer's budget is used up or the queue is full.</summary>
    protected abstract void OnRejected(TChallenge challenge, NodeId peer);

    /// <summary>Returns the signed response to a challenge, or null if none should be sent.</summary>
    protected abstract Task<Answer?> AnswerAsync(TChallenge challenge, NodeId peer, CancellationToken stopping);

    protected sealed override async Task ExecuteAsync(CancellationToken stopping)
    {
        await foreach (var queued in _queue.Reader.ReadAllAsync(stopping))
            if (await AnswerAsync(queued.Challenge, queued.Peer, stopping) is { } answer)
                queued.Send(new Frame { Answer = answer });
    }
}
