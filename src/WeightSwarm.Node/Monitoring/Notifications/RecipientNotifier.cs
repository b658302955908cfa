using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Sends a recipient the message that is due, if any, and records the outcome.</summary>
public sealed partial class RecipientNotifier(
    NotificationSender sender, NotificationFailureTracker failures, NodeStore store, Clock clock,
    ILogger<RecipientNotifier> log)
{
    private readonly Dictionary<string, long> _lastHeartbeatMs = new(StringComparer.Ordinal);

    /// <summary>Returns this node's name for a title. Only the owner's recipients see the host name.</summary>
    public static string GetOwnName(NodeStore store) => store.Values.Name.Get() ?? Environment.MachineName;

    internal async Task NotifyAsync(
        NotificationRecipient recipient, IReadOnlyList<Alert> alerts, AlertTracker tracker, NotificationTimings timings,
        CancellationToken stopping)
    {
        var (address, now) = (recipient.Address, clock.Now);
        if (failures.IsBackingOff(address, timings, now.UnixMs)) return;
        var history = store.Notifications.GetHistory(address);
        // Do not notify a receiver of its own delivery failure.
        var others = alerts.Where(alert => alert.Key != (DiagnosticKinds.NotificationFailed.Name, recipient.Name))
            .ToList();
        if (NotificationScheduler.GetDueChanges(
            history, others, tracker, timings, now.MonotonicMs, now.UnixMs) is not { } changes)
            return;
        if (await SendAsync(recipient, Notification.FromChanges(changes, GetOwnName(store)), timings, stopping))
            store.Notifications.Save(
                address, NotificationScheduler.RecordDelivery(history, changes, timings, now.UnixMs));
    }

    internal async Task SendHeartbeatAsync(
        NotificationRecipient recipient, NotificationTimings timings, CancellationToken stopping)
    {
        var now = clock.Now.MonotonicMs;
        if (_lastHeartbeatMs.TryGetValue(recipient.Address, out var last) && now - last < timings.SettleMs) return;
        _lastHeartbeatMs[recipient.Address] = now;
        await SendAsync(recipient, Notification.CreateHeartbeat(GetOwnName(store)), timings, stopping);
    }

    private async Task<bool> SendAsync(
        NotificationRecipient recipient, Notification notification, NotificationTimings timings,
        CancellationToken stopping)
    {
        var delivery = await sender.SendAsync(recipient, notification, stopping);
        if (delivery.IsDelivered)
        {
            failures.Forget(recipient.Address);
            store.Notifications.SetTestFailure(recipient.Address, null);
        }
        else
        {
            if (failures.FindFailure(recipient.Address) is null) LogNotDelivered(recipient.Name, delivery.Detail);
            failures.RecordFailure(recipient, delivery.Detail, timings, clock.Now.UnixMs);
        }
        return delivery.IsDelivered;
    }

    [LoggerMessage(2410, LogLevel.Warning, "Could not deliver a notification to {Receiver}; will retry: {Problem}")]
    private partial void LogNotDelivered(string receiver, string problem);
}
