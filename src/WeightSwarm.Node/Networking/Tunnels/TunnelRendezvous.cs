using System.Collections.Concurrent;
using System.Security.Cryptography;
using Google.Protobuf;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// Gets a connection to a peer that cannot be dialled, by asking it over gossip to dial this node. The request carries
/// a random token, which the peer sends back to identify the connection. Thread-safe.
/// </summary>
public sealed class TunnelRendezvous(GossipStreamTable streams)
{
    internal const int TicketBytes = 16;

    private readonly ConcurrentDictionary<(NodeId Peer, ByteString Ticket), TaskCompletionSource<TunnelConnection>>
        _waiting = new();

    /// <summary>
    /// Asks a peer over gossip to connect to this node, and returns that connection. The caller must dispose of it.
    /// </summary>
    /// <exception cref="IOException">There is no gossip stream to the peer.</exception>
    internal async Task<TunnelConnection> CallAsync(NodeId peer, CancellationToken cancellation)
    {
        var ticket = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(TicketBytes));
        var arrival = _waiting[(peer, ticket)] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            using var registration = cancellation.Register(() => arrival.TrySetCanceled(cancellation));
            if (!streams.SendTo(peer, new Frame { TunnelOffer = new TunnelOffer { Ticket = ticket } }))
                throw new IOException($"there is no gossip stream to {peer.ShortId}");
            return await arrival.Task;
        }
        finally
        {
            _waiting.TryRemove((peer, ticket), out _);
        }
    }

    /// <summary>
    /// Passes an incoming connection to the <see cref="CallAsync"/> that asked the peer to connect, identified by the
    /// random token <paramref name="ticket"/>. Returns a task that ends when the connection is no longer in use, or
    /// null if no such call is waiting.
    /// </summary>
    internal Task? TryDeliver(NodeId peer, ByteString ticket, Stream stream)
    {
        var finished = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return _waiting.TryRemove((peer, ticket), out var arrival) &&
            arrival.TrySetResult(new TunnelConnection(stream, peer, () => finished.TrySetResult()))
            ? finished.Task : null;
    }
}
