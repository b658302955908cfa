using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>The notification receivers, added by commands or in the configuration. Thread-safe.</summary>
public sealed class NotificationReceivers(NodeStore store, LiveSettings settings)
{
    /// <summary>
    /// Returns the notification recipients from the configuration and those added by commands. If both have the same
    /// address, only the configured one is returned.
    /// </summary>
    public IReadOnlyList<NotificationRecipient> GetAll() =>
        [.. GetConfigured().Concat(store.Notifications.ListRecipients()).DistinctBy(receiver => receiver.Address)];

    /// <summary>Lists the recipients that the configuration names.</summary>
    public IEnumerable<NotificationRecipient> GetConfigured() =>
    [
        .. settings.Latest.GetAll<NotificationRecipient>(SettingTable.NotifyTo),
        .. settings.Latest.GetAll<NotificationRecipient>(SettingTable.NotifyAlive)
            .Select(r => r with { IsHeartbeat = true }),
    ];
}
