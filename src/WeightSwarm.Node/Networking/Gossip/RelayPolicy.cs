using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>Decides whether this node advertises that it uses relays and that it acts as one. Thread-safe.</summary>
internal sealed class RelayPolicy(DaemonOptions options, LiveSettings settings, WorkPauseGate pause)
{
    public bool UsesRelays => !options.IsLoopbackOnly;

    /// <summary>Whether the node is willing to relay now. Others ignore this unless they can dial it.</summary>
    public bool OffersRelay => UsesRelays && settings.Latest.Get<bool>(SettingTable.Relay) && !pause.IsPaused;
}
