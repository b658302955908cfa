using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Server;

/// <summary>The daemon's version, start time and listening addresses.</summary>
public sealed class DaemonRuntimeInfo(
    DaemonOptions options, StateFolder state, Clock clock, GossipServer gossip, TorrentEngineHost engine,
    HttpServerPorts ports)
{
    /// <summary>Start time in Unix milliseconds.</summary>
    internal long StartedMs { get; } = clock.Now.UnixMs;

    /// <summary>Creates a status reply with only the daemon's version, start time and listening addresses.</summary>
    internal StatusReply Describe() => new()
    {
        Version = DaemonVersion.Text,
        StateFolder = state.FolderPath,
        StartedMs = (ulong)StartedMs,
        Listen = options.ListenText,
        ListenAddresses = { options.ListenAddresses.Select(a => a.ToString()) },
        Ports = new Ports
        {
            Gossip = (uint)gossip.Port,
            Torrent = (uint)engine.Engine.ListenPort,
            Http = (uint)ports.Loopback,
        },
    };
}
