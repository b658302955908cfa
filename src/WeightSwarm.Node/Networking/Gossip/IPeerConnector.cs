namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>Opens gossip streams on demand: directly if possible, otherwise through a relay.</summary>
public interface IPeerConnector
{
    /// <summary>Returns whether a stream to the peer has completed its handshake within the timeout.</summary>
    Task<bool> ConnectAsync(NodeId peer, TimeSpan timeout, CancellationToken cancellation);
}
