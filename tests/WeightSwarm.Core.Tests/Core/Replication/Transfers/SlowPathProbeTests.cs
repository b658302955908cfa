using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Transfers;

namespace WeightSwarm.Tests.Core.Replication.Transfers;

public sealed class SlowPathProbeTests
{
    private const long Fast = 2_000_000;

    [Theory]
    [InlineData(PathKind.Detour, 300_000)]
    [InlineData(PathKind.Parallel, 2_400_000)]
    public void FastDownload_TriesNoFurtherConnectionToItsHolder(PathKind kind, long rate) =>
        Assert.Empty(new Download(_ => rate) { Paths = { [Option(kind)] = 10 * rate } }.Run(3600).OpenSeconds);

    [Theory]
    [InlineData(PathKind.Detour, 0)]
    [InlineData(PathKind.Detour, 16_000)]
    [InlineData(PathKind.OtherHolder, 20_000)]
    [InlineData(PathKind.OtherHolder, 300_000)]
    [InlineData(PathKind.OtherHolder, 1_800_000)]
    public void FasterPath_IsFoundWithinSeconds_AndKept(PathKind kind, long rate)
    {
        var download = new Download(_ => rate) { Paths = { [Option(kind)] = Fast } }.Run(3600);

        Assert.Equal(4, download.OpenSeconds[0]);
        Assert.InRange(download.Received, 3600 * (rate + Fast) * 0.98, long.MaxValue);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    public void FastHolder_IsFoundBehindOthers_WhetherTheyHelpOrNot(long othersRate)
    {
        var download = new Download(_ => 20_000);
        for (var holder = 0; holder < 7; holder++) download.Paths[Option(PathKind.OtherHolder, holder)] = othersRate;
        var fast = Option(PathKind.OtherHolder, 7);
        download.Paths[fast] = Fast;

        Assert.Contains(fast, download.Run(40).Open);
        Assert.Contains(fast, download.Run(200).Open);
        Assert.InRange(download.Open.Count(), 1, 3);
    }

    [Fact]
    public void HolderThatComesOnline_DoesNotInheritTheBackoffOfOthers()
    {
        var download = new Download(_ => 20_000) { Paths = { [Option(PathKind.OtherHolder, 1)] = 0 } }.Run(1000);

        download.Paths[Option(PathKind.OtherHolder, 2)] = Fast;

        Assert.Equal([Option(PathKind.OtherHolder, 2)], download.Run(5).Open);
    }

    [Fact]
    public void HolderThatDidNotHelp_IsTriedAgainWhenTheBetterOneSlowsDown()
    {
        var download = new Download(second => second < 1000 ? 10 * Fast : 20_000)
        {
            Paths = { [Option(PathKind.OtherHolder)] = Fast },
        };

        Assert.InRange(download.Run(1000).OpenSeconds.Count, 9, 36);
        Assert.Single(download.Run(10).Open);
        Assert.Single(download.Run(100).Open);
    }

    [Fact]
    public void HolderWhoseFirstRelaysWereSlow_GetsASecondTrialAtOnce()
    {
        var holder = Option(PathKind.OtherHolder);
        var download = new Download(_ => 350_000) { Paths = { [holder] = 150_000 } };
        Assert.Empty(download.Run(15).Open);

        download.Paths[holder] = 1_000_000;

        Assert.Equal([holder], download.Run(20).Open);
    }

    [Fact]
    public void SlowStartOfTheFirstPath_IsNotCreditedToARelay()
    {
        var download = new Download(second => second < 4 ? Fast : 10 * Fast)
        {
            Paths = { [Option(PathKind.OtherHolder)] = Fast },
        };

        Assert.Equal([.. Enumerable.Range(4, 9), .. Enumerable.Range(17, 9)], download.Run(60).OpenSeconds);
    }

    [Fact]
    public void OwnLine_IsNotWorthARelay()
    {
        var download = new Download(_ => Fast) { Line = Fast, Paths = { [Option(PathKind.OtherHolder)] = 5 * Fast } };

        Assert.InRange(download.Run(3600).OpenSeconds.Count, 9, 54);
    }

    [Fact]
    public void DoubledShareOfTheSameBottleneck_IsNotWorthARelay()
    {
        var download = new Download(_ => 50_000) { Paths = { [Option(PathKind.Detour)] = 50_000 } };

        Assert.InRange(download.Run(3600).OpenSeconds.Count, 9, 54);
    }

    [Fact]
    public void OwnDownloadLimit_IsNotASlowPath()
    {
        var download = new Download(_ => 90_000) { OwnLimit = 100_000 };
        foreach (var kind in Enum.GetValues<PathKind>()) download.Paths[Option(kind)] = Fast;

        Assert.Empty(download.Run(3600).OpenSeconds);
    }

    [Theory]
    [InlineData(long.MaxValue, 100, 125)]
    [InlineData(Fast, 600, 660)]
    public void RecoveredFirstPath_EndsTheUseOfTheRelay(long line, int earliest, int latest)
    {
        // On a full line, the relayed connection keeps the larger share.
        var download = new Download(second => second > 100 ? Fast : 16_000)
        {
            Line = line,
            Paths = { [Option(PathKind.Detour)] = line == Fast ? 3 * Fast : Fast },
        };

        Assert.InRange(download.Run(3600).OpenSeconds[^1], earliest, latest);
    }

    [Fact]
    public void ParallelConnections_AreKeptForASmallerGain()
    {
        var download = new Download(_ => 300_000) { Paths = { [Option(PathKind.Parallel)] = 120_000 } };

        Assert.Equal(Enumerable.Range(4, 296), download.Run(300).OpenSeconds);
    }

    [Fact]
    public void TimeWithoutASource_IsNotMeasured()
    {
        var probe = new SlowPathProbe();
        probe.Update(0, 0);

        probe.RestartMeasurement();

        Assert.False(probe.Update(0, 60_000));
        Assert.True(probe.Update(0, 64_000));
    }

    private static PathOption Option(PathKind kind, int holder = 0) =>
        new(kind, new NodeId(Hash256.Compute([(byte)holder])));

    /// <summary>A download that polls its probe once a second. The first path's rate depends on the second.</summary>
    private sealed class Download(Func<int, long> getFirstRate)
    {
        private readonly SlowPathProbe _probe = new();
        private readonly List<PathTrial> _trials = [];
        private int _second;

        /// <summary>The rate that each option would add.</summary>
        public Dictionary<PathOption, long> Paths { get; } = [];

        /// <summary>The downloader's line, which the paths share in proportion to their rates.</summary>
        public long Line { get; init; } = long.MaxValue;

        public long OwnLimit { get; init; }
        public long Received { get; private set; }
        public List<int> OpenSeconds { get; } = [];
        public IEnumerable<PathOption> Open => _trials.SelectMany(ListOptions);

        public Download Run(int seconds)
        {
            for (var end = _second + seconds; _second < end; _second++)
            {
                var isMeasured = _probe.Update(Received, _second * 1000L);
                _trials.RemoveAll(trial => trial.HasEnded);
                if (isMeasured && _probe.StartTrial(Paths.Keys, OwnLimit, _second * 1000L) is { } started)
                    _trials.Add(started);
                if (_trials.Count > 0) OpenSeconds.Add(_second);

                var offered = getFirstRate(_second) + Open.Sum(option => Paths[option]);
                var carried = Math.Min(offered, Line);
                foreach (var trial in _trials)
                    trial.AddReceived(ListOptions(trial).Sum(option => Paths[option]) * carried / Math.Max(1, offered));
                Received += carried;
            }
            return this;
        }

        private static IEnumerable<PathOption> ListOptions(PathTrial trial) =>
            trial.Holders.Select(holder => new PathOption(trial.Kind, holder));
    }
}
