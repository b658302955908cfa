using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Torrent;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>
/// Reaches holders that cannot be dialled: over the gossip stream that they keep to this node they are asked to open
/// the BitTorrent connection themselves.
/// </summary>
internal sealed class HiddenHolders(SwarmInbox inbox, SessionTable sessions, Clock clock)
{
    // Far below what a peer may ask for, however many models are fetched.
    private const long AgainMs = 10_000, ApartMs = 400;

    private readonly Lock _lock = new();
    private readonly Dictionary<(NodeId Holder, Hash256 Model, int Port), long> _calledMs = [];
    private readonly Dictionary<NodeId, long> _lastMs = [];

    /// <summary>Asks every one that holds any of the model and has a stream with this node, now and then while this is
    /// repeated.</summary>
    /// <param name="model">Which.</param>
    /// <param name="engine">Which fetches.</param>
    /// <param name="cancellation">Ends the call.</param>
    public async Task CallAsync(Hash256 model, ITorrentEngine engine, CancellationToken cancellation)
    {
        var hidden = await inbox.AskAsync(
            core => SourcePeers.Holders(core, model).Where(n => PeerAddresses.IsHidden(core, n)).ToList(),
            cancellation);
        foreach (var holder in hidden.Where(holder => IsDue(holder, model, engine.ListenPort)))
            sessions.SendTo(holder, stream => new Frame
            {
                Call = new Call { Model = ByteString.CopyFrom(model.ToArray()), Port = (uint)PortFor(stream, engine) },
            });
    }

    /// <summary>Where a peer finds the engine: in the same home at this machine's port, elsewhere over IPv4 at the
    /// router's.</summary>
    private static int PortFor(IPEndPoint peer, ITorrentEngine engine)
    {
        var isBeyondRouter = peer.AddressFamily == AddressFamily.InterNetwork &&
            AddressGroup.HostOf(peer.Address) is not null;
        return (isBeyondRouter ? engine.OutsidePortOf(engine.ListenPort) : null) ?? engine.ListenPort;
    }

    private bool IsDue(NodeId holder, Hash256 model, int port)
    {
        lock (_lock)
        {
            var now = clock.Now.MonotonicMs;
            foreach (var (old, _) in _calledMs.Where(c => now - c.Value >= AgainMs).ToList()) _calledMs.Remove(old);
            if (_calledMs.ContainsKey((holder, model, port))) return false;
            if (now - _lastMs.GetValueOrDefault(holder, long.MinValue / 2) < ApartMs) return false;
            _calledMs[(holder, model, port)] = _lastMs[holder] = now;
            return true;
        }
    }
}
