using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.Storage.Replicas;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Node.Networking.Torrents;

public sealed class BandwidthLimiterTests : IAsyncDisposable
{
    private const int Cap = 100_000_000;

    // Half a second before a full hour, at which a rule may start.
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2027, 3, 15, 11, 59, 59, 500, TimeSpan.Zero));
    private readonly LimitRecordingEngine _engine = LimitRecordingEngine.Create();
    private readonly Consumer _gateway = new();
    private readonly ReplicaRig _rig;
    private readonly Clock _clock;
    private readonly MonthlyTrafficCounter _monthly;
    private readonly BandwidthLimiter _limiter;

    public BandwidthLimiterTests()
    {
        (_rig, _clock) = (new ReplicaRig(engines: _engine), new Clock(_time));
        var settings = _rig.Get<LiveSettings>();
        _rig.Configure(SettingTable.RefuseOutsiders, isOn: false);
        _monthly = new(_rig.Store, settings, new RelayStatistics(), _clock);
        _limiter = new(_rig.Get<TorrentEngineHost>(), _rig.Store, settings, _monthly, _rig.Get<SwarmHandle>(), _clock);
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task OtherConsumer_NearTheCap_IsSlowedDown()
    {
        _monthly.SetCliCap(Cap);
        _gateway.SentBytes = Cap - 8_000_000;

        using var joined = await JoinAsync();

        Assert.InRange(_gateway.Limits.Up, 1, 2_000_000);
    }

    [Fact]
    public async Task MainEngine_AtTheCap_StaysSlow()
    {
        _monthly.SetCliCap(Cap);
        _monthly.Add(Cap);

        await ApplyAsync();

        Assert.InRange(_engine.UploadLimit, 1, Cap / 100);
    }

    [Fact]
    public async Task Shares_WhileOneGrows_NeverExceedTheLimit()
    {
        await _limiter.SetAsync(new([new RateLimitRule([], Up: 1_000_000, Down: null)]), CancellationToken.None);
        using var joined = await JoinAsync();
        var (before, highest) = (_engine.UploadLimit, 0);
        _engine.OnLimited = () => highest = Math.Max(highest, _engine.UploadLimit + _gateway.Limits.Up);

        _engine.Uploaded = new UploadedPayload(Members: before, Outsiders: 0);
        await ApplyAsync();

        Assert.InRange(_engine.UploadLimit, before + 1, 1_000_000);
        Assert.InRange(highest, 1, 1_000_000);
    }

    [Fact]
    public async Task Outsiders_OfAPrivateNetwork_AreRefusedByEveryEngine()
    {
        _rig.Configure(SettingTable.RefuseOutsiders, isOn: true);
        var restore = LimitRecordingEngine.Create();

        await ApplyAsync();
        await _limiter.KeepPrivateAsync((ITorrentEngine)restore, CancellationToken.None);

        Assert.Null(_engine.OutsiderLimit);
        Assert.Null(restore.OutsiderLimit);
    }

    [Fact]
    public async Task Outsiders_NearTheirShareOfTheCap_AreSlowedDown_AndThenRefused()
    {
        const int Left = 8_000_000;
        _monthly.SetCliCap(Cap);
        using var joined = await JoinAsync();

        _gateway.SentBytes = Cap / 2 - Left;
        await ApplyAsync();
        Assert.InRange(_engine.OutsiderLimit!.Value + _gateway.Spare.Up, 1, Left / 4);
        Assert.InRange(_gateway.Spare.Down, 1, Left / 4);

        _gateway.SentBytes += Left;
        await ApplyAsync();
        Assert.Null(_engine.OutsiderLimit);
    }

    [Theory]
    [InlineData("a second consumer")]
    [InlineData("outsiders")]
    [InlineData("a cap")]
    public async Task Limits_ThatDependOnTheTraffic_AreUpdatedEverySecond(string cause)
    {
        using var joined = cause == "a second consumer" ? await JoinAsync() : null;
        if (cause == "outsiders") _engine.Uploaded = new UploadedPayload(Members: 0, Outsiders: 1_000_000);
        else if (cause == "a cap") _monthly.SetCliCap(Cap);
        await ApplyAsync();

        await AssertWaitEndsAsync(TimeSpan.FromSeconds(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rule_ThatStartsSoon_EndsTheWait(bool isIdle)
    {
        var rule = new RateLimitRule([WeeklyTimeWindow.Parse("13:00-14:00")!], Up: 1_000_000, Down: null);
        await _limiter.SetAsync(new([rule]), CancellationToken.None);
        _time.Advance(TimeSpan.FromHours(1));
        if (isIdle) Assert.True(_clock.TryBecomeIdle());

        await AssertWaitEndsAsync(TimeSpan.FromMilliseconds(500));

        Assert.Equal(1_000_000, _limiter.GetCurrentDecision().Limits.Up);
    }

    private Task<IDisposable> JoinAsync() => _limiter.JoinAsync(_gateway, CancellationToken.None);

    private Task ApplyAsync()
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        return _limiter.ApplyAsync(CancellationToken.None);
    }

    private Task AssertWaitEndsAsync(TimeSpan within)
    {
        var wait = _limiter.WaitAsync(TimeSpan.FromMinutes(1), CancellationToken.None);
        // An earlier change ends one wait at once.
        if (wait.IsCompleted) wait = _limiter.WaitAsync(TimeSpan.FromMinutes(1), CancellationToken.None);
        _time.Advance(within);
        return Eventually.Ends(wait, TimeSpan.FromMinutes(1), () => "the limiter is still waiting");
    }

    private sealed class Consumer : IOutsiderConsumer
    {
        public long SentBytes { get; set; }

        public long ReceivedBytes => 0;

        public RateLimits Limits { get; private set; }

        public RateLimits Spare { get; private set; }

        public Task<(long Up, long Down)> GetByteCountsAsync(CancellationToken cancellation) =>
            Task.FromResult((SentBytes, ReceivedBytes));

        public Task SetLimitsAsync(RateLimits limits, CancellationToken cancellation)
        {
            Limits = limits;
            return Task.CompletedTask;
        }

        public void Restrict(RateLimits spare) => Spare = spare;
    }
}
