using WeightSwarm.Node.State.Diagnostics;
using System.Threading.Channels;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Notifies each receiver of new and resolved problems after every diagnostic check.</summary>
internal sealed partial class NotificationLoop(
    DiagnosticResultCache latest, NotificationReceivers receivers, NotificationSender sender,
    NotificationFailureTracker deliveries, NodeStore store, SwarmHandle swarm, Clock clock,
    ILogger<NotificationLoop> log) : BackgroundLoop
{
    private readonly ChannelReader<IReadOnlyList<Diagnostic>> _results = Subscribe(latest);
    private readonly AlertTracker _seen = new();
    private readonly Dictionary<string, long> _lastHeartbeatMs = new(StringComparer.Ordinal);

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        await foreach (var diagnostics in _results.ReadAllAsync(stopping))
        {
            var timings = swarm.Timings;
            var (times, alerts) = (NotificationTimings.FromTimings(timings), Alert.FromDiagnostics(diagnostics));
            var now = clock.Now;
            _seen.Record(alerts, now.MonotonicMs, times.GapMs);
            _seen.Forget(now.MonotonicMs, times.WeekMs);
            try
            {
                // Send concurrently, so that an unresponsive receiver does not delay the others.
                await Task.WhenAll(receivers.GetAll().Select(receiver => receiver.IsHeartbeat
                    ? SendHeartbeatAsync(receiver, times, stopping) : NotifyAsync(receiver, alerts, times, stopping)));
            }
            catch (NodeStoreException e) when (e is not DatabaseCorruptException)
            {
                LogNotificationsFailed(e.Message);
            }
        }
    }

    private static ChannelReader<IReadOnlyList<Diagnostic>> Subscribe(DiagnosticResultCache latest)
    {
        var results = Channel.CreateBounded<IReadOnlyList<Diagnostic>>(
            new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
        latest.Checked += diagnostics => results.Writer.TryWrite(diagnostics);
        return results.Reader;
    }

    private async Task NotifyAsync(
        NotificationRecipient receiver, IReadOnlyList<Alert> alerts, NotificationTimings times,
        CancellationToken stopping)
    {
        var (address, now) = (receiver.Address, clock.Now);
        if (deliveries.IsBackingOff(address, times, now.UnixMs)) return;
        var history = store.Notifications.GetHistory(address);
        // Do not notify a receiver of its own delivery failure.
        var others = alerts.Where(alert => alert.Key != (DiagnosticKinds.NotificationFailed.Name, receiver.Name))
            .ToList();
        if (NotificationScheduler.GetDueChanges(
            history, others, _seen, times, now.MonotonicMs, now.UnixMs) is not { } changes)
            return;
        if (await SendAsync(receiver, Notification.FromChanges(changes, Environment.MachineName), times, stopping))
            store.Notifications.Save(
                address, NotificationScheduler.RecordDelivery(history, changes, times, now.UnixMs));
    }

    private async Task SendHeartbeatAsync(
        NotificationRecipient receiver, NotificationTimings times, CancellationToken stopping)
    {
        var now = clock.Now.MonotonicMs;
        if (_lastHeartbeatMs.TryGetValue(receiver.Address, out var last) && now - last < times.SettleMs) return;
        _lastHeartbeatMs[receiver.Address] = now;
        await SendAsync(receiver, Notification.CreateHeartbeat(Environment.MachineName), times, stopping);
    }

    private async Task<bool> SendAsync(
        NotificationRecipient receiver, Notification notice, NotificationTimings times, CancellationToken stopping)
    {
        var delivery = await sender.SendAsync(receiver, notice, stopping);
        if (delivery.IsDelivered) deliveries.Forget(receiver.Address);
        else
        {
            if (deliveries.FindFailure(receiver.Address) is null) LogNotDelivered(receiver.Name, delivery.Detail);
            deliveries.RecordFailure(receiver, delivery.Detail, times, clock.Now.UnixMs);
        }
        return delivery.IsDelivered;
    }

    [LoggerMessage(2410, LogLevel.Warning, "Could not deliver a notification to {Receiver}; will retry: {Problem}")]
    private partial void LogNotDelivered(string receiver, string problem);

    [LoggerMessage(2411, LogLevel.Warning, "Could not send notifications: {Problem}")]
    private partial void LogNotificationsFailed(string problem);
}
