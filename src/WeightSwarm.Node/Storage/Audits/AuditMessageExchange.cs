using System.Collections.Concurrent;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Sends audit and fetch-progress challenges, and matches answers to callers by nonce. Thread-safe.</summary>
internal sealed class AuditMessageExchange(IPeerConnector connector, GossipStreamTable streams, Clock clock)
{
    private static readonly TimeSpan _lateAnswerPeriod = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<Nonce, TaskCompletionSource<Answer>> _waiting = new();

    /// <summary>
    /// Delivers a response to its caller. Returns false if it was not requested. One that is up to ten minutes late is
    /// ignored but not unrequested, or a slow link would get an honest peer banned.
    /// </summary>
    public bool TryDeliver(Answer answer) =>
        Nonce.TryRead(answer.Nonce.Span, out var nonce) && _waiting.TryRemove(nonce, out var waiter) &&
        waiter.TrySetResult(answer);

    /// <summary>
    /// Sends a challenge and waits for the response, dialling the peer if it is not connected.
    /// <paramref name="timeout"/> includes dialling.
    /// </summary>
    /// <returns>The answer, or null on timeout; and whether there was a connection to send the challenge on.</returns>
    internal async Task<(Answer? Answer, bool WasSent)> SendAsync(
        NodeId peer, Nonce nonce, Challenge challenge, TimeSpan timeout, CancellationToken cancellation)
    {
        var started = clock.Time.GetTimestamp();
        if (!await connector.ConnectAsync(peer, timeout, cancellation)) return (null, false);
        await streams.WaitToRequestAsync(peer, cancellation);
        var remaining = timeout - clock.Time.GetElapsedTime(started);
        if (remaining <= TimeSpan.Zero) return (null, false);
        // Register before sending, because the answer may arrive immediately.
        var waiting = WaitAsync(nonce, remaining, cancellation);
        streams.SendTo(peer, new Frame { Challenge = challenge });
        return (await waiting, true);
    }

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
            _ = ForgetLaterAsync(nonce, waiter);
        }
    }

    private async Task ForgetLaterAsync(Nonce nonce, TaskCompletionSource<Answer> waiter)
    {
        Task answered = waiter.Task;
        await answered.WaitAsync(_lateAnswerPeriod, clock.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _waiting.TryRemove(KeyValuePair.Create(nonce, waiter));
    }
}
