using System.Runtime.CompilerServices;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// Divides the owner's rate limits among the torrent engines, the relay and other consumers of bandwidth, and adds
/// their traffic to the monthly total. Times of day are in the machine's time zone. Thread-safe.
/// </summary>
public sealed class BandwidthLimiter
{
    // Bytes per second. Less is relayed gossip or BitTorrent's own messages.
    private const long MinTransferRate = 8_000;

    private static readonly TimeSpan _leaveTimeout = TimeSpan.FromSeconds(2);

    private readonly AsyncLock _applyLock = new();
    private readonly WakeSignal _changed = new();
    private readonly Lock _lock = new();
    private readonly NodeStore _store;
    private readonly LiveSettings _settings;
    private readonly SwarmHandle _swarm;
    private readonly Clock _clock;
    private readonly MonthlyTrafficCounter _monthly;
    private readonly OutsiderLimiter _outsiders;
    private readonly List<RateLimitedConsumer> _members;
    // Kept after a consumer leaves, because a consumer may join again with the same counters.
    private readonly ConditionalWeakTable<IBandwidthConsumer, ConsumerByteCounter> _counted = [];
    private readonly long _socketBytesAtStart = GetSocketBytes();
    private RateLimitSchedule? _cliRules;

    /// <summary>Loads the stored and the configured limits.</summary>
    public BandwidthLimiter(
        TorrentEngineHost host, NodeStore store, LiveSettings settings, MonthlyTrafficCounter monthly,
        SwarmHandle swarm, Clock clock)
    {
        (_store, _settings, _monthly, _swarm, _clock) = (store, settings, monthly, swarm, clock);
        _members = [new RateLimitedConsumer(new TorrentBandwidthConsumer(host.Engine, Engines), new(monthly, store))];
        _outsiders = new OutsiderLimiter(host.Engine, monthly, clock);
        settings.Changed += _changed.Set;
        swarm.PrivacyChanged += _changed.Set;
    }

    private bool RefusesOutsiders => _swarm.IsPrivate && _settings.Latest.Get<bool>(SettingTable.RefuseOutsiders);

    /// <summary>The network traffic of all engines that have shared the limits, as of the last count.</summary>
    internal EngineTraffic Engines { get; } = new();

    /// <summary>The rate limit rules that were set through the CLI and stored by the daemon.</summary>
    public RateLimitSchedule CliRules
    {
        get
        {
            lock (_lock) return _cliRules ??= new RateLimitSchedule(_store.Limits.Load());
        }
    }

    /// <summary>The rate limit rules from the configuration file, the environment and the daemon's options.</summary>
    public RateLimitSchedule Configured => new(RateLimitSettingsMapper.ToRules(_settings.Latest));

    /// <summary>All rate limit rules. Where two cover the same times, the one set through the CLI wins.</summary>
    public RateLimitSchedule Schedule => new([.. CliRules.Rules, .. Configured.Rules]);

    /// <summary>Returns the limits currently in force and when they next change.</summary>
    public EffectiveRateLimits GetCurrentDecision() =>
        Schedule.Evaluate(_clock.Time.GetUtcNow(), _clock.Time.LocalTimeZone);

    /// <summary>Returns the rule that now sets the limit in one direction; null if none does.</summary>
    public RateLimitRule? FindRule(bool isUpload) => Schedule.Rules.FirstOrDefault(rule =>
        (isUpload ? rule.Up : rule.Down) is not null && rule.AppliesAt(_clock.Time.GetLocalNow().DateTime));

    /// <summary>Returns the recent rates of everything that shares the limits, in bytes per second.</summary>
    public (long Up, long Down) GetRates() => (GetMembers().Sum(m => m.UpRate), GetMembers().Sum(m => m.DownRate));

    /// <summary>Replaces the rules set through the CLI; the new ones are stored and in force on return.</summary>
    public Task SetAsync(RateLimitSchedule schedule, CancellationToken cancellation)
    {
        lock (_lock)
        {
            _store.Limits.Save(schedule.Rules);
            _cliRules = schedule;
        }
        _changed.Set();
        return ApplyAsync(cancellation);
    }

    /// <summary>Gives a torrent engine a share of the node's bandwidth limits until the result is disposed.</summary>
    public Task<IDisposable> JoinAsync(ITorrentEngine engine, CancellationToken cancellation) =>
        JoinAsync(new TorrentBandwidthConsumer(engine, Engines), cancellation);

    /// <summary>
    /// Gives a consumer a share of the rate limits and counts its traffic until the result is disposed of. Disposal
    /// reads the consumer's byte counts, so close the consumer afterwards. To join again, pass the same object, or its
    /// earlier traffic is counted twice.
    /// </summary>
    public async Task<IDisposable> JoinAsync(IBandwidthConsumer consumer, CancellationToken cancellation)
    {
        var member =
            new RateLimitedConsumer(consumer, _counted.GetValue(consumer, _ => new(_monthly, _store)));
        lock (_lock) _members.Add(member);
        _clock.ReportActivity();
        if (consumer is IOutsiderConsumer gateway) _outsiders.Gateway = gateway;
        _changed.Set();
        try
        {
            await ApplyAsync(cancellation);
        }
        catch
        {
            Leave(member);
            throw;
        }
        return new DisposeAction(() => Leave(member));
    }

    /// <summary>Keeps a restore's engine from passing a private network's pieces on to outsiders.</summary>
    public async Task KeepPrivateAsync(ITorrentEngine engine, CancellationToken cancellation)
    {
        if (!RefusesOutsiders) return;
        await engine.SetMembersAsync(MemberAddressLoop.ListRanges(_swarm.Current), cancellation);
        await engine.LimitOutsidersAsync(null, cancellation);
    }

    /// <summary>Brings the monthly total up to date and returns it.</summary>
    public async Task<MonthlyUsage> CountTrafficAsync(CancellationToken cancellation)
    {
        foreach (var member in GetMembers()) await member.CountAsync(cancellation);
        CountOutsidersAndWire();
        _monthly.SaveIfDue();
        return _monthly.GetUsage();
    }

    /// <summary>Applies the current rate limits, dividing them among the consumers.</summary>
    public async Task ApplyAsync(CancellationToken cancellation)
    {
        using var locked = await _applyLock.EnterAsync(cancellation);
        var members = GetMembers();
        foreach (var member in members) await member.MeasureAsync(_clock, cancellation);
        if (members.Sum(m => m.UpRate + m.DownRate) >= MinTransferRate) _clock.ReportActivity();
        CountOutsidersAndWire();
        var others = members.Skip(1).Where(m => !m.IsForOutsiders).ToList();
        await _outsiders.ApplyAsync(
            new MemberRates(members[0].DownRate, others.Sum(m => m.UpRate), others.Sum(m => m.DownRate)),
            RefusesOutsiders, cancellation);
        _monthly.SaveIfDue();
        var usage = _monthly.GetUsage();
        // At the cap, the pause stops all transfers except the owner's restores, which must not crawl.
        var limits = Restrict(GetCurrentDecision().Limits, usage.IsCapReached ? 0 : usage.MaxRate);
        var ups = RateLimitAllocator.Compute(
            limits.Up, [.. members.Select(m => m.UpRate)], [.. members.Select(m => m.Assigned.Up)]);
        var downs = RateLimitAllocator.Compute(
            limits.Down, [.. members.Select(m => m.DownRate)], [.. members.Select(m => m.Assigned.Down)]);
        // Lower limits before raising others, so that the sum never exceeds the total.
        // The daemon's own engine, which is first, stays slow at the cap in case the pause has not reached it yet.
        var shares = members.Select((m, i) =>
            (Member: m, Share: Restrict(new RateLimits(ups[i], downs[i]), i == 0 ? usage.MaxRate : 0)));
        foreach (var (member, share) in shares.OrderByDescending(s => Shrinks(s.Member.Assigned, s.Share)))
            await member.AssignAsync(share, cancellation);
    }

    /// <summary>
    /// Waits until it is time to reapply the rate limits and update the monthly traffic total. The wait is at most 1 s
    /// if several consumers share the bandwidth, outsiders are downloading or the monthly cap is near.
    /// </summary>
    internal Task WaitAsync(TimeSpan maxWait, CancellationToken cancellation)
    {
        var untilChange = GetCurrentDecision().NextChange - _clock.Time.GetUtcNow() ?? TimeSpan.MaxValue;
        // Every kind of transfer ends the idle state, and so this wait.
        if (_clock.IsIdle && untilChange > _clock.GetPollDelay(maxWait))
            return _changed.WaitAsync(_clock.WaitForPollAsync(TimeSpan.FromSeconds(1), cancellation));
        var wait = maxWait;
        if (GetMembers().Length > 1 || _outsiders.IsActive
            || _monthly.GetUsage() is { MaxRate: > 0, IsCapReached: false })
            wait = TimeSpan.FromSeconds(1);
        if (untilChange < wait) wait = untilChange;
        if (wait < TimeSpan.FromMilliseconds(10)) wait = TimeSpan.FromMilliseconds(10);
        return _changed.WaitAsync(Task.Delay(wait, _clock.Time, cancellation));
    }

    private void CountOutsidersAndWire()
    {
        _outsiders.Count();
        _monthly.AdvanceWireTo(Engines.GetTotals().All.Total + GetSocketBytes() - _socketBytesAtStart);
    }

    // Loading a model through the LAN port is like restoring it from this node's own disks.
    private static long GetSocketBytes()
    {
        var sockets = MeteredSocket.GetTotals();
        return sockets.All.Total - sockets.Lan.Total;
    }

    private static RateLimits Restrict(RateLimits limits, int maxRate) =>
        new(RateLimitAllocator.Lowest(limits.Up, maxRate), RateLimitAllocator.Lowest(limits.Down, maxRate));

    private static bool Shrinks(RateLimits before, RateLimits after) =>
        IsLess(after.Down, before.Down) || IsLess(after.Up, before.Up);

    private static bool IsLess(int after, int before) => after != 0 && (before == 0 || after < before);

    private RateLimitedConsumer[] GetMembers()
    {
        lock (_lock) return [.. _members];
    }

    private void Leave(RateLimitedConsumer member)
    {
        lock (_lock) _members.Remove(member);
        // Blocks, because the caller closes the consumer next. An engine replies within milliseconds.
        Task.WaitAny([member.CountAsync(CancellationToken.None)], _leaveTimeout);
        _changed.Set();
    }

    /// <summary>
    /// Tracks a consumer's byte counts and adds each increase to the monthly and hourly totals. Thread-safe.
    /// </summary>
    private sealed class ConsumerByteCounter(MonthlyTrafficCounter monthly, NodeStore store)
    {
        private readonly Lock _lock = new();
        private long _up, _down;

        public void AdvanceTo(long up, long down)
        {
            lock (_lock)
            {
                // Concurrent readings may arrive out of order.
                var (sent, received) = (Math.Max(0, up - _up), Math.Max(0, down - _down));
                (_up, _down) = (_up + sent, _down + received);
                store.TrafficHistory.Add(sent, received);
                if (sent + received > 0) monthly.Add(sent + received);
            }
        }
    }

    /// <summary>An <see cref="IBandwidthConsumer"/> with its share of the limits and its recent rates.</summary>
    private sealed class RateLimitedConsumer(IBandwidthConsumer consumer, ConsumerByteCounter counted)
    {
        private (long Up, long Down, long Ms)? _last;

        public RateLimits Assigned { get; private set; }
        public bool IsForOutsiders => consumer is IOutsiderConsumer;
        public long UpRate { get; private set; }
        public long DownRate { get; private set; }

        /// <summary>
        /// Adds this bandwidth consumer's new traffic to the monthly total, and returns its total bytes sent and
        /// received. Returns null if the consumer has been disposed.
        /// </summary>
        public async Task<(long Up, long Down)?> CountAsync(CancellationToken cancellation)
        {
            try
            {
                var (up, down) = await consumer.GetByteCountsAsync(cancellation);
                counted.AdvanceTo(up, down);
                return (up, down);
            }
            catch (ObjectDisposedException)
            {
                // A restore has just ended and its engine is closed.
                return null;
            }
        }

        public async Task MeasureAsync(Clock clock, CancellationToken cancellation)
        {
            if (await CountAsync(cancellation) is not var (up, down))
            {
                (UpRate, DownRate) = (0, 0);
                return;
            }
            var now = clock.Now.MonotonicMs;
            if (_last is { } last && now > last.Ms)
            {
                UpRate = (up - last.Up) * 1000 / (now - last.Ms);
                DownRate = (down - last.Down) * 1000 / (now - last.Ms);
            }
            _last = (up, down, now);
        }

        public async Task AssignAsync(RateLimits share, CancellationToken cancellation)
        {
            if (share == Assigned) return;
            try
            {
                await consumer.SetLimitsAsync(share, cancellation);
                Assigned = share;
            }
            catch (ObjectDisposedException)
            {
                Assigned = default;
            }
        }
    }
}
