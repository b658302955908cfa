using WeightSwarm.Core.Replication.Transfers;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// Rates in bytes per second: the download of the daemon's engine, and the traffic of restores, jobs and the relay.
/// </summary>
internal readonly record struct MemberRates(long EngineDown, long OtherUp, long OtherDown);

/// <summary>
/// Keeps outsiders to the spare bandwidth and to their share of the monthly cap. Their traffic is what the daemon's
/// engine uploads to peers that are not members, and all of the gateway's.
/// </summary>
internal sealed class OutsiderLimiter(ITorrentEngine engine, MonthlyTrafficCounter monthly, Clock clock)
{
    private const long MinStepMs = 500;

    // Below this, traffic is relayed gossip or BitTorrent's own messages, not a transfer.
    private const long MinTransferRate = 32_000;

    private readonly Lock _lock = new();
    private readonly SpareRateFinder _up = new(), _down = new();
    private Sample _last = new(default, 0, 0, clock.Now.MonotonicMs);
    private (long Engine, long Gateway) _upRates;
    private RateLimits _spare;
    private ImmutableArray<int> _upShares = [0, 0];
    private int? _engineLimit = 0;
    private long _countedBytes;

    private readonly record struct Sample(UploadedPayload Engine, long GatewayUp, long GatewayDown, long Ms);

    /// <summary>The public gateway; null until it has started.</summary>
    public IOutsiderConsumer? Gateway { get; set; }

    /// <summary>Whether outsiders have had traffic recently, so that the limits need an update every second.</summary>
    public bool IsActive => _up.HasOutsiders;

    /// <summary>Adds the outsiders' new traffic to their monthly total. Thread-safe.</summary>
    public void Count()
    {
        lock (_lock)
        {
            var sample = TakeSample();
            var total = sample.Engine.Outsiders + sample.GatewayUp + sample.GatewayDown;
            if (total > _countedBytes) monthly.AttributeToOutsiders(total - _countedBytes);
            _countedBytes = total;
        }
    }

    /// <summary>Updates the outsiders' limits, or refuses them altogether. Calls must not overlap.</summary>
    public async Task ApplyAsync(MemberRates members, bool refuses, CancellationToken cancellation)
    {
        var sample = TakeSample();
        if (sample.Ms - _last.Ms >= MinStepMs) FindSpareRates(sample, members);
        var usage = monthly.GetUsage();
        var up = RateLimitAllocator.Lowest(_spare.Up, usage.MaxOutsiderRate);
        _upShares = RateLimitAllocator.Compute(up, [_upRates.Engine, _upRates.Gateway], _upShares);
        Gateway?.Restrict(new RateLimits(_upShares[1], RateLimitAllocator.Lowest(_spare.Down, usage.MaxOutsiderRate)));
        int? limit = refuses || usage.IsOutsiderShareUsed ? null : _upRates.Gateway > 0 ? _upShares[0] : up;
        if (limit != _engineLimit) await engine.LimitOutsidersAsync(limit, cancellation);
        _engineLimit = limit;
    }

    private Sample TakeSample() =>
        new(engine.GetUploaded(), Gateway?.SentBytes ?? 0, Gateway?.ReceivedBytes ?? 0, clock.Now.MonotonicMs);

    private void FindSpareRates(Sample sample, MemberRates members)
    {
        var last = _last;
        _last = sample;
        _upRates = (
            GetRate(sample.Engine.Outsiders - last.Engine.Outsiders), GetRate(sample.GatewayUp - last.GatewayUp));
        var toMembers = GetRate(sample.Engine.Members - last.Engine.Members);
        // The requests for what the engine uploads count as its download.
        var fetched = members.EngineDown - (toMembers + _upRates.Engine) / 100;
        _spare = new RateLimits(
            _up.Update(toMembers + IgnoreChatter(members.OtherUp), _upRates.Engine + _upRates.Gateway),
            _down.Update(IgnoreChatter(fetched + members.OtherDown), GetRate(sample.GatewayDown - last.GatewayDown)));

        long GetRate(long bytes) => bytes * 1000 / (sample.Ms - last.Ms);
    }

    private static long IgnoreChatter(long rate) => rate < MinTransferRate ? 0 : rate;
}
