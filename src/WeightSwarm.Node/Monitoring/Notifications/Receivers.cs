using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Who is told: those that a command added, and those of the configuration. May be used from any
/// thread.</summary>
internal sealed class Receivers(NodeStore store, LiveSettings settings)
{
    /// <summary>All of them, each address once; what the configuration says of one holds.</summary>
    public IReadOnlyList<Receiver> All() =>
        [.. Configured().Concat(store.Notices.Receivers()).DistinctBy(receiver => receiver.Address)];

    /// <summary>Those of the configuration.</summary>
    public IEnumerable<Receiver> Configured() =>
    [
        .. settings.Latest.GetAll<Receiver>(SettingTable.NotifyTo),
        .. settings.Latest.GetAll<Receiver>(SettingTable.NotifyAlive).Select(r => r with { IsForLife = true }),
    ];
}
