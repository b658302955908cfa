using System.Net.Sockets;
using Google.Protobuf;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>Asks peers behind NAT, over gossip, to open the BitTorrent connection themselves.</summary>
public sealed class NatConnectBackRequester(PeerConnector peers, GossipStreamTable streams, Clock clock)
{
    // Stays far below a peer's rate limit, however many models are being fetched.
    private const long RepeatIntervalMs = 10_000, MinGapMs = 400;

    private readonly Lock _lock = new();
    private readonly Dictionary<(NodeId Holder, Hash256 Model, int Port), long> _calledMs = [];
    private readonly Dictionary<NodeId, long> _lastMs = [];

    /// <summary>Starts opening the gossip stream that a request to this peer needs.</summary>
    internal void Prepare(NodeId peer) => peers.ConnectInBackground(peer);

    /// <summary>
    /// Asks each connected peer that stores the model and is behind NAT to open a BitTorrent connection to this node.
    /// Rate-limited, so it can be called repeatedly.
    /// </summary>
    internal void Request(SwarmSnapshot? snapshot, Hash256 model, ITorrentEngine engine)
    {
        var behindNat = ModelSourceFinder.GetHolders(snapshot, model)
            .Where(node => PeerAddressReader.IsBehindNat(snapshot, node));
        var modelId = ByteString.CopyFrom(model.ToArray());
        foreach (var holder in behindNat.Intersect(streams.Peers).Where(peer => IsDue(peer, model, engine.ListenPort)))
            streams.SendTo(holder, stream =>
                new Frame { Call = new Call { Model = modelId, Port = (uint)GetPortForPeer(stream, engine) } });
    }

    /// <summary>
    /// Returns the BitTorrent port that a peer should dial. A peer beyond this node's router (one with a public IPv4
    /// address, or a relayed one) gets the router's external port, and any other the local port.
    /// </summary>
    private static int GetPortForPeer(GossipStream stream, ITorrentEngine engine)
    {
        var isBeyondRouter = stream.IsRelayed || (stream.Remote.AddressFamily == AddressFamily.InterNetwork &&
            IpAddressPrefix.IsPublic(stream.Remote.Address));
        return (isBeyondRouter ? engine.GetExternalPort(engine.ListenPort) : null) ?? engine.ListenPort;
    }

    private bool IsDue(NodeId holder, Hash256 model, int port)
    {
        lock (_lock)
        {
            var now = clock.Now.MonotonicMs;
            foreach (var (old, _) in _calledMs.Where(c => now - c.Value >= RepeatIntervalMs).ToList())
                _calledMs.Remove(old);
            if (_calledMs.ContainsKey((holder, model, port))) return false;
            if (now - _lastMs.GetValueOrDefault(holder, long.MinValue / 2) < MinGapMs) return false;
            _calledMs[(holder, model, port)] = _lastMs[holder] = now;
            return true;
        }
    }
}
