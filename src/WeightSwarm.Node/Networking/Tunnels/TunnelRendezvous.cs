using System.Collections.Concurrent;
using System.Security.Cryptography;
using Google.Protobuf;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// Gets a connection to a peer that cannot be dialled, by asking it over gossip to dial this node. A ticket matches the
/// incoming connection to the request. Thread-safe.
/// </summary>
internal sealed class TunnelRendezvous(GossipStreamTable sessions)
{
    public const int TicketBytes = 16;

    private readonly ConcurrentDictionary<(NodeId Peer, ByteString Ticket), TaskCompletionSource<TunnelConnection>>
        _waiting = new();

    /// <summary>Returns the peer's connection, which the caller must dispose of.</summary>
    /// <exception cref="IOException">There is no gossip stream to the peer.</exception>
    public async Task<TunnelConnection> CallAsync(NodeId peer, CancellationToken cancellation)
    {
        var ticket = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(TicketBytes));
        var arrival = _waiting[(peer, ticket)] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            using var registration = cancellation.Register(() => arrival.TrySetCanceled(cancellation));
            if (sessions.SendTo(peer, new Frame { TunnelOffer = new TunnelOffer { Ticket = ticket } }) == 0)
                throw new IOException($"there is no gossip stream to {peer.ShortId}");
            return await arrival.Task;
        }
        finally
        {
            _waiting.TryRemove((peer, ticket), out _);
        }
    }

    /// <summary>
    /// Hands a connection to the call that issued the ticket to this peer, and returns a task that ends when the caller
    /// has finished with it. Returns null if no call is waiting.
    /// </summary>
    public Task? TryDeliver(NodeId peer, ByteString ticket, Stream stream)
    {
        var finished = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return _waiting.TryRemove((peer, ticket), out var arrival) &&
            arrival.TrySetResult(new TunnelConnection(stream, peer, () => finished.TrySetResult()))
            ? finished.Task : null;
    }
}
