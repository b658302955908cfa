using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// Applies the owner's rate limits across all torrent engines: the daemon's own and the temporary ones that restore
/// models. Times of day are in the machine's time zone. Thread-safe.
/// </summary>
internal sealed class BandwidthLimiter : IDisposable
{
    private readonly SemaphoreSlim _applyLock = new(1, 1);
    private readonly SemaphoreSlim _wakeSignal = new(0, 1);
    private readonly Lock _lock = new();
    private readonly NodeStore _store;
    private readonly LiveSettings _settings;
    private readonly Clock _clock;
    private readonly List<LimitedConsumer> _members;
    private RateLimitSchedule? _commanded;

    public BandwidthLimiter(TorrentEngineHost host, NodeStore store, LiveSettings settings, Clock clock)
    {
        (_store, _settings, _clock) = (store, settings, clock);
        _members = [new LimitedConsumer(new EngineBandwidth(host.Engine))];
        settings.Changed += Wake;
    }

    /// <summary>The rate limit rules that were set through the CLI and stored by the daemon.</summary>
    public RateLimitSchedule Commanded
    {
        get
        {
            lock (_lock) return _commanded ??= new RateLimitSchedule(_store.Limits.Load());
        }
    }

    /// <summary>The rate limit rules from the configuration file, the environment and the daemon's options.</summary>
    public RateLimitSchedule Configured => new(RateLimitSettingsMapper.ToRules(_settings.Latest));

    /// <summary>All rate limit rules. Where two cover the same times, the one set through the CLI wins.</summary>
    public RateLimitSchedule Schedule => new([.. Commanded.Rules, .. Configured.Rules]);

    /// <summary>Returns the limits currently in force and when they next change.</summary>
    public EffectiveRateLimits GetCurrentDecision() =>
        Schedule.Evaluate(_clock.Time.GetUtcNow(), _clock.Time.LocalTimeZone);

    /// <summary>Stores new rules in place of <see cref="Commanded"/>; they are in force on return.</summary>
    public Task SetAsync(RateLimitSchedule schedule, CancellationToken cancellation)
    {
        lock (_lock)
        {
            _store.Limits.Save(schedule.Rules);
            _commanded = schedule;
        }
        Wake();
        return ApplyAsync(cancellation);
    }

    /// <summary>Makes a torrent engine share the rate limits with the others until the result is disposed of.</summary>
    public Task<IDisposable> JoinAsync(ITorrentEngine engine, CancellationToken cancellation) =>
        JoinAsync(new EngineBandwidth(engine), cancellation);

    /// <summary>Makes a consumer share the rate limits with the others until the result is disposed of.</summary>
    public async Task<IDisposable> JoinAsync(IBandwidthConsumer consumer, CancellationToken cancellation)
    {
        var member = new LimitedConsumer(consumer);
        lock (_lock) _members.Add(member);
        Wake();
        await ApplyAsync(cancellation);
        return new Membership(this, member);
    }

    /// <summary>Applies the current rate limits, dividing them among the torrent engines.</summary>
    public async Task ApplyAsync(CancellationToken cancellation)
    {
        await _applyLock.WaitAsync(cancellation);
        try
        {
            var limits = GetCurrentDecision().Limits;
            LimitedConsumer[] members;
            lock (_lock) members = [.. _members];
            if (members.Length > 1)
                foreach (var member in members)
                    await member.MeasureAsync(_clock, cancellation);
            var ups = RateLimitAllocator.Compute(
                limits.Up, [.. members.Select(m => m.UpRate)], [.. members.Select(m => m.Assigned.Up)]);
            var downs = RateLimitAllocator.Compute(
                limits.Down, [.. members.Select(m => m.DownRate)], [.. members.Select(m => m.Assigned.Down)]);
            // Lower limits before raising others, so that the sum never exceeds the total.
            var shares = members.Select((m, i) => (Member: m, Share: new RateLimits(ups[i], downs[i])));
            foreach (var (member, share) in shares.OrderByDescending(s => Shrinks(s.Member.Assigned, s.Share)))
                await member.AssignAsync(share, cancellation);
        }
        finally
        {
            _applyLock.Release();
        }
    }

    /// <summary>Waits until the rate limits are due for an update: at most 1 s if engines share them.</summary>
    internal async Task WaitAsync(TimeSpan maxWait, CancellationToken cancellation)
    {
        var wait = maxWait;
        lock (_lock)
            if (_members.Count > 1)
                wait = TimeSpan.FromSeconds(1);
        if (GetCurrentDecision().NextChange is { } change && change - _clock.Time.GetUtcNow() < wait)
            wait = change - _clock.Time.GetUtcNow();
        if (wait < TimeSpan.FromMilliseconds(10)) wait = TimeSpan.FromMilliseconds(10);
        using var timer = new CancellationTokenSource(wait, _clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            await _wakeSignal.WaitAsync(linked.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // Timed out; re-evaluate.
        }
    }

    public void Dispose()
    {
        _settings.Changed -= Wake;
        _applyLock.Dispose();
        _wakeSignal.Dispose();
    }

    private static bool Shrinks(RateLimits before, RateLimits after) =>
        IsLess(after.Down, before.Down) || IsLess(after.Up, before.Up);

    private static bool IsLess(int after, int before) => after != 0 && (before == 0 || after < before);

    private void Wake()
    {
        lock (_lock)
            if (_wakeSignal.CurrentCount == 0)
                _wakeSignal.Release();
    }

    private void Leave(LimitedConsumer member)
    {
        lock (_lock) _members.Remove(member);
        Wake();
    }

    private sealed class Membership(BandwidthLimiter bandwidth, LimitedConsumer member) : IDisposable
    {
        public void Dispose() => bandwidth.Leave(member);
    }

    /// <summary>A consumer with its share of the rate limits and its recently measured transfer rates.</summary>
    private sealed class LimitedConsumer(IBandwidthConsumer consumer)
    {
        private (long Up, long Down, long Ms)? _last;

        public RateLimits Assigned { get; private set; }
        public long UpRate { get; private set; }
        public long DownRate { get; private set; }

        public async Task MeasureAsync(Clock clock, CancellationToken cancellation)
        {
            try
            {
                var (up, down) = await consumer.GetByteCountsAsync(cancellation);
                var now = clock.Now.MonotonicMs;
                if (_last is { } last && now > last.Ms)
                {
                    UpRate = (up - last.Up) * 1000 / (now - last.Ms);
                    DownRate = (down - last.Down) * 1000 / (now - last.Ms);
                }
                _last = (up, down, now);
            }
            catch (ObjectDisposedException)
            {
                // A restore has just ended and its engine is closed.
                (UpRate, DownRate) = (0, 0);
            }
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
