using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>Decides whether this node uses relays, and whether it offers to be one. Thread-safe.</summary>
public sealed class RelayPolicy(DaemonOptions options, LiveSettings settings, WorkPauseGate pause)
{
    internal bool UsesRelays => !options.IsLoopbackOnly;

    /// <summary>The limit for relayed traffic in bytes per second; 0 means unlimited.</summary>
    internal int Rate => settings.Latest.Get<int>(SettingTable.RelayRate);

    /// <summary>
    /// Whether this node currently offers to relay traffic for others. Peers use the offer only if they can connect to
    /// this node directly.
    /// </summary>
    internal bool OffersRelay => UsesRelays && settings.Latest.Get<bool>(SettingTable.Relay) && !pause.IsPaused;
}
