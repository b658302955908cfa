using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Notifies each receiver of changes after every diagnostic check.</summary>
internal sealed partial class NoticeLoop : BackgroundLoop
{
    private readonly Channel<IReadOnlyList<Trouble>> _looks = Channel.CreateBounded<IReadOnlyList<Trouble>>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private readonly Sightings _seen = new();
    private readonly Dictionary<string, long> _lifeMs = new(StringComparer.Ordinal);
    private readonly Receivers _receivers;
    private readonly Messenger _messenger;
    private readonly Deliveries _deliveries;
    private readonly NodeStore _store;
    private readonly SwarmInbox _inbox;
    private readonly Clock _clock;
    private readonly ILogger<NoticeLoop> _log;

    public NoticeLoop(
        LatestTroubles latest, Receivers receivers, Messenger messenger, Deliveries deliveries, NodeStore store,
        SwarmInbox inbox, Clock clock, HostFailure failure, ILogger<NoticeLoop> log) : base(failure)
    {
        (_receivers, _messenger, _deliveries, _store) = (receivers, messenger, deliveries, store);
        (_inbox, _clock, _log) = (inbox, clock, log);
        latest.Looked += troubles => _looks.Writer.TryWrite(troubles);
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        await foreach (var troubles in _looks.Reader.ReadAllAsync(stopping))
        {
            var pace = await _inbox.AskAsync(core => core?.Charter?.Policy.Pace, stopping) ?? Pace.Real;
            var (times, matters) = (NoticeTimes.Of(pace), Matter.Of(troubles));
            var now = _clock.Now;
            _seen.Look(matters, now.MonotonicMs, times.GapMs);
            _seen.Forget(now.MonotonicMs, times.WeekMs);
            try
            {
                // Send concurrently, so that an unresponsive receiver does not delay the others.
                await Task.WhenAll(_receivers.All().Select(receiver => receiver.IsForLife
                    ? LiveAsync(receiver, times, stopping) : TellAsync(receiver, matters, times, stopping)));
            }
            catch (StoreException e) when (e is not StoreCorruptException)
            {
                LogNotTold(e.Message);
            }
        }
    }

    private async Task TellAsync(
        Receiver receiver, IReadOnlyList<Matter> matters, NoticeTimes times, CancellationToken stopping)
    {
        var (address, now) = (receiver.Address, _clock.Now);
        if (_deliveries.IsBackingOff(address, times, now.UnixMs)) return;
        var told = _store.Notices.ToldTo(address);
        // Do not notify a receiver of its own delivery failure.
        var others = matters.Where(matter => matter.Key != (TroubleKinds.NotTold.Name, receiver.Name)).ToList();
        if (NoticeRule.Due(told, others, _seen, times, now.MonotonicMs, now.UnixMs) is not { } news) return;
        if (await SendAsync(receiver, Notice.Of(news, Environment.MachineName), times, stopping))
            _store.Notices.Save(address, NoticeRule.After(told, news, times, now.UnixMs));
    }

    private async Task LiveAsync(Receiver receiver, NoticeTimes times, CancellationToken stopping)
    {
        var now = _clock.Now.MonotonicMs;
        if (_lifeMs.TryGetValue(receiver.Address, out var last) && now - last < times.SettleMs) return;
        _lifeMs[receiver.Address] = now;
        await SendAsync(receiver, Notice.Life(Environment.MachineName), times, stopping);
    }

    private async Task<bool> SendAsync(
        Receiver receiver, Notice notice, NoticeTimes times, CancellationToken stopping)
    {
        var delivery = await _messenger.SendAsync(receiver, notice, stopping);
        if (delivery.IsDone) _deliveries.Forget(receiver.Address);
        else
        {
            if (_deliveries.Of(receiver.Address) is null) LogNotDelivered(receiver.Name, delivery.Answer);
            _deliveries.Fail(receiver, delivery.Answer, times, _clock.Now.UnixMs);
        }
        return delivery.IsDone;
    }

    [LoggerMessage(2410, LogLevel.Warning, "Could not deliver a notification to {Receiver}; will retry: {Problem}")]
    private partial void LogNotDelivered(string receiver, string problem);

    [LoggerMessage(2411, LogLevel.Warning, "Could not send notifications: {Problem}")]
    private partial void LogNotTold(string problem);
}
