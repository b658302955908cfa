namespace WeightSwarm.Core.Gossip;

/// <summary>The state that <see cref="HeartbeatPinger"/> keeps for one stream. Times are monotonic.</summary>
internal sealed class StreamPingState
{
    /// <summary>When this node last pinged.</summary>
    public long LastMs { get; set; } = long.MinValue;
    /// <summary>When the peer last pinged.</summary>
    public long LastFromPeerMs { get; set; } = long.MinValue;
    /// <summary>The nonce of this node's last ping, which the pong must repeat.</summary>
    public ulong Nonce { get; set; }
}
