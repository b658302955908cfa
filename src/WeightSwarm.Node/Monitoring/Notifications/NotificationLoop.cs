using System.Threading.Channels;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Notifies each receiver of new and resolved problems after every diagnostic check.</summary>
internal sealed partial class NotificationLoop : BackgroundLoop
{
    private readonly Channel<IReadOnlyList<Diagnostic>> _results = Channel.CreateBounded<IReadOnlyList<Diagnostic>>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private readonly AlertTracker _seen = new();
    private readonly Dictionary<string, long> _lastHeartbeatMs = new(StringComparer.Ordinal);
    private readonly NotificationReceivers _receivers;
    private readonly NotificationSender _messenger;
    private readonly NotificationFailureTracker _deliveries;
    private readonly NodeStore _store;
    private readonly SwarmCoreWorkQueue _inbox;
    private readonly Clock _clock;
    private readonly ILogger<NotificationLoop> _log;

    public NotificationLoop(
        LatestDiagnostics latest, NotificationReceivers receivers, NotificationSender messenger,
        NotificationFailureTracker deliveries,
        NodeStore store, SwarmCoreWorkQueue inbox, Clock clock, BackgroundFailureHandler failure,
        ILogger<NotificationLoop> log)
        : base(failure)
    {
        (_receivers, _messenger, _deliveries, _store) = (receivers, messenger, deliveries, store);
        (_inbox, _clock, _log) = (inbox, clock, log);
        latest.Checked += diagnostics => _results.Writer.TryWrite(diagnostics);
    }

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        await foreach (var diagnostics in _results.Reader.ReadAllAsync(stopping))
        {
            var timings =
                await _inbox.GetTimingsAsync(stopping);
            var (times, alerts) = (NotificationTimings.FromTimings(timings), Alert.FromDiagnostics(diagnostics));
            var now = _clock.Now;
            _seen.Record(alerts, now.MonotonicMs, times.GapMs);
            _seen.Forget(now.MonotonicMs, times.WeekMs);
            try
            {
                // Send concurrently, so that an unresponsive receiver does not delay the others.
                await Task.WhenAll(_receivers.GetAll().Select(receiver => receiver.IsHeartbeat
                    ? SendHeartbeatAsync(receiver, times, stopping) : NotifyAsync(receiver, alerts, times, stopping)));
            }
            catch (NodeStoreException e) when (e is not DatabaseCorruptException)
            {
                LogNotificationsFailed(e.Message);
            }
        }
    }

    private async Task NotifyAsync(
        NotificationRecipient receiver, IReadOnlyList<Alert> alerts, NotificationTimings times,
        CancellationToken stopping)
    {
        var (address, now) = (receiver.Address, _clock.Now);
        if (_deliveries.IsBackingOff(address, times, now.UnixMs)) return;
        var history = _store.Notifications.GetHistory(address);
        // Do not notify a receiver of its own delivery failure.
        var others = alerts.Where(alert => alert.Key != (DiagnosticKinds.NotificationFailed.Name, receiver.Name))
            .ToList();
        if (NotificationScheduler.GetDueChanges(
            history, others, _seen, times, now.MonotonicMs, now.UnixMs) is not { } changes)
            return;
        if (await SendAsync(receiver, Notification.FromChanges(changes, Environment.MachineName), times, stopping))
            _store.Notifications.Save(
                address, NotificationScheduler.RecordDelivery(history, changes, times, now.UnixMs));
    }

    private async Task SendHeartbeatAsync(
        NotificationRecipient receiver, NotificationTimings times, CancellationToken stopping)
    {
        var now = _clock.Now.MonotonicMs;
        if (_lastHeartbeatMs.TryGetValue(receiver.Address, out var last) && now - last < times.SettleMs) return;
        _lastHeartbeatMs[receiver.Address] = now;
        await SendAsync(receiver, Notification.CreateHeartbeat(Environment.MachineName), times, stopping);
    }

    private async Task<bool> SendAsync(
        NotificationRecipient receiver, Notification notice, NotificationTimings times, CancellationToken stopping)
    {
        var delivery = await _messenger.SendAsync(receiver, notice, stopping);
        if (delivery.IsDelivered) _deliveries.Forget(receiver.Address);
        else
        {
            if (_deliveries.FindFailure(receiver.Address) is null) LogNotDelivered(receiver.Name, delivery.Detail);
            _deliveries.RecordFailure(receiver, delivery.Detail, times, _clock.Now.UnixMs);
        }
        return delivery.IsDelivered;
    }

    [LoggerMessage(2410, LogLevel.Warning, "Could not deliver a notification to {Receiver}; will retry: {Problem}")]
    private partial void LogNotDelivered(string receiver, string problem);

    [LoggerMessage(2411, LogLevel.Warning, "Could not send notifications: {Problem}")]
    private partial void LogNotificationsFailed(string problem);
}
