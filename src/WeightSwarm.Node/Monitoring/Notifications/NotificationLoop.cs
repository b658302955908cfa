using System.Threading.Channels;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Notifies each receiver of new and resolved problems after every diagnostic check.</summary>
internal sealed class NotificationLoop(
    DiagnosticResultCache latest, NotificationReceivers receivers, RecipientNotifier notifier, SwarmHandle swarm,
    Clock clock) : BackgroundLoop
{
    private readonly ChannelReader<IReadOnlyList<Diagnostic>> _results = Subscribe(latest);
    private readonly AlertTracker _tracker = new();

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        await foreach (var diagnostics in _results.ReadAllAsync(stopping))
        {
            var timings = NotificationTimings.FromTimings(swarm.Timings);
            var alerts = Alert.FromDiagnostics(diagnostics);
            var now = clock.Now;
            _tracker.Record(alerts, now.MonotonicMs, timings.GapMs);
            _tracker.Forget(now.MonotonicMs, timings.WeekMs);
            // Send concurrently, so that an unresponsive receiver does not delay the others.
            await Task.WhenAll(receivers.GetAll().Select(recipient => recipient.IsHeartbeat
                ? notifier.SendHeartbeatAsync(recipient, timings, stopping)
                : notifier.NotifyAsync(recipient, alerts, _tracker, timings, stopping)));
        }
    }

    private static ChannelReader<IReadOnlyList<Diagnostic>> Subscribe(DiagnosticResultCache latest)
    {
        var results = Channel.CreateBounded<IReadOnlyList<Diagnostic>>(
            new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
        latest.Checked += diagnostics => results.Writer.TryWrite(diagnostics);
        return results.Reader;
    }
}
