using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>The daemon's identity, start time and listening addresses.</summary>
internal sealed class DaemonRuntimeInfo(
    DaemonOptions options, StateFolder state, NodeKey key, Clock clock, GossipServer gossip, TorrentEngineHost engine,
    HttpServerPorts web, ReachabilityTracker reach)
{
    /// <summary>Start time in Unix milliseconds.</summary>
    public long StartedMs { get; } = clock.Now.UnixMs;

    /// <summary>Creates a status reply with only the daemon's identity, start time and listening addresses.</summary>
    public StatusReply Describe() => new()
    {
        NodeId = key.Id.ToString(),
        Version = DaemonVersion.Text,
        StateFolder = state.FolderPath,
        StartedMs = (ulong)StartedMs,
        Listen = options.ListenText,
        ListenAddresses = { options.ListenAddresses.Select(a => a.ToString()) },
        Ports = new Ports
        {
            Gossip = (uint)gossip.Port,
            Torrent = (uint)engine.Engine.ListenPort,
            Http = (uint)web.Loopback,
        },
        Reach = options.IsLoopbackOnly ? null : MapReach(reach.Current),
    };

    private static ReachInfo MapReach(ReachabilityState state) => new()
    {
        DhtNodes = (ulong)(state.DhtNodes ?? 0),
        DhtFound = (uint)state.Found,
        OutsidePort = (uint)(state.ExternalPort ?? 0),
        OutsideTorrentPort = (uint)(state.ExternalTorrentPort ?? 0),
        Announced = (uint)state.Announced,
        AnnounceS = (uint)(state.AnnounceIntervalMs / 1000),
    };
}
