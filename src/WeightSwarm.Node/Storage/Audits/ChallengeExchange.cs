using System.Collections.Concurrent;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Sends challenges to other nodes and matches answers to the waiting callers. Thread-safe.</summary>
internal sealed class ChallengeExchange(SwarmInbox inbox, SessionTable sessions, Clock clock)
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<Nonce, TaskCompletionSource<Answer>> _waiting = new();

    /// <summary>Delivers an incoming answer. Returns false and drops it if no caller is waiting.</summary>
    public bool Received(Answer answer) =>
        Nonce.TryRead(answer.Nonce.Span, out var nonce) && _waiting.TryRemove(nonce, out var waiter) &&
        waiter.TrySetResult(answer);

    /// <summary>
    /// Sends a challenge and waits for the answer, dialling the peer if there is no stream. The timeout
    /// <paramref name="within"/> includes dialling.
    /// </summary>
    /// <returns>The answer, or null on timeout, and the time elapsed since the challenge was sent.</returns>
    internal async Task<(Answer? Answer, TimeSpan Took)> AskAsync(
        NodeId peer, Nonce nonce, Challenge challenge, TimeSpan within, CancellationToken cancellation)
    {
        var started = clock.Time.GetTimestamp();
        if (!await ReachAsync(peer, within, cancellation)) return (null, within);
        var left = within - clock.Time.GetElapsedTime(started);
        if (left <= TimeSpan.Zero) return (null, within);
        // Register before sending, because the answer may arrive immediately.
        var waiting = WaitAsync(nonce, left, cancellation);
        var sent = clock.Time.GetTimestamp();
        sessions.SendTo(peer, new Frame { Challenge = challenge });
        return (await waiting, clock.Time.GetElapsedTime(sent));
    }

    /// <summary>Dials the peer if necessary, and returns whether a stream has completed its handshake.</summary>
    internal async Task<bool> ReachAsync(NodeId peer, TimeSpan within, CancellationToken cancellation)
    {
        if (await IsGreetedAsync(peer, cancellation)) return true;
        var addresses = await inbox.AskAsync(core => PeerAddresses.Of(core, peer), cancellation);
        if (addresses.Count == 0) return false;
        foreach (var address in addresses) sessions.Dial(address, peer);
        using var timer = new PeriodicTimer(Look, clock.Time);
        for (var waited = TimeSpan.Zero; waited < within; waited += Look)
        {
            await timer.WaitForNextTickAsync(cancellation);
            if (await IsGreetedAsync(peer, cancellation)) return true;
        }
        return false;
    }

    private Task<bool> IsGreetedAsync(NodeId peer, CancellationToken cancellation) =>
        inbox.AskAsync(core => core is not null && core.Peers.Any(p => p.Peer == peer), cancellation);

    private async Task<Answer?> WaitAsync(Nonce nonce, TimeSpan wait, CancellationToken cancellation)
    {
        var waiter = _waiting.GetOrAdd(nonce, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
        try
        {
            return await waiter.Task.WaitAsync(wait, clock.Time, cancellation);
        }
        catch (TimeoutException)
        {
            return null;
        }
        finally
        {
            _waiting.TryRemove(nonce, out _);
        }
    }
}
