using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Node.Storage.Audits.AuditedNetwork;

namespace WeightSwarm.Tests.Node.Storage.Audits;

[Trait("takes", "medium")]
public sealed class AuditTimeWindowsTests(ITestOutputHelper output)
{
    private const int TwentyTerabytes = 19_000, Small = 380;

    [Theory]
    [InlineData("real")]
    [InlineData("drill")]
    public void Rounds_StartOncePerPeriod_InAWindowThatDependsOnTheHolder(string profile)
    {
        var (timings, now) = (TimingProfile.FindByName(profile)!, SwarmFixture.Now.UnixMs + 1_234);
        var starts = Enumerable.Range(1, 60).Select(SwarmFixture.Id)
            .Select(holder => (holder, Ms: AuditTimeWindows.GetRoundStartMs(holder, now, timings))).ToList();
        Assert.Equal(3, starts.DistinctBy(start => start.Ms).Count());
        foreach (var (holder, ms) in starts)
        {
            Assert.InRange(now - ms, 0, timings.AuditMs - 1);
            Assert.Equal(ms, AuditTimeWindows.GetRoundStartMs(holder, ms, timings));
            Assert.Equal(ms - timings.AuditMs, AuditTimeWindows.GetRoundStartMs(holder, ms - 1, timings));
        }
    }

    [Theory]
    [InlineData(2, 6)]
    [InlineData(3, 4)]
    [InlineData(12, 3)]
    public void TwentyTerabytes_AreAuditedOnceEachRound_WithinTheRateLimit(int nodes, int hours)
    {
        var network = new AuditedNetwork(nodes, TwentyTerabytes);
        network.Run(2 * Day);
        var lastMs = network.Audits.Max(ms => ms % Day);
        output.WriteLine($"{nodes} nodes: the last audit is {lastMs / Minute} min into the round");
        Assert.Equal((2 * TwentyTerabytes, 0), (network.Audits.Count, network.Dropped));
        Assert.InRange(lastMs, 0, hours * Hour);
        Assert.Equal(0, network.CountUnaudited());
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void TwentyTerabytes_OnAHolderThatDropsChallenges_AreAuditedAtItsLowerRate(int nodes)
    {
        var network = new AuditedNetwork(nodes, TwentyTerabytes) { IsHolderStrict = true };
        network.Run(Day);
        output.WriteLine($"{nodes} nodes, strict holder: the last audit is {network.Audits.Max() / Minute} min in");
        AssertStaysFresh(network, days: 2);
        // Each auditor hits the rate limit at most once per window.
        Assert.InRange(network.Dropped, 1, 3 * 3 * (nodes - 1));
    }

    [Theory]
    [InlineData(2, 3, 6)]
    [InlineData(3, 21, 24)]
    [InlineData(12, 3, 6)]
    [InlineData(12, 21, 24)]
    public void Holder_OfflineInEveryWindow_IsAuditedWhenItReturns(int nodes, int fromHour, int untilHour) =>
        AssertStaysFresh(new AuditedNetwork(nodes, Small)
        {
            IsOn = (node, ms) => node != 0 || (ms >= fromHour * Hour && ms < untilHour * Hour),
        });

    [Theory]
    [InlineData(2, 3, 6)]
    [InlineData(3, 21, 24)]
    [InlineData(8, 11, 14)]
    [InlineData(12, 7, 10)]
    public void Auditors_OfflineInTheHoldersWindow_AuditItLater(int nodes, int fromHour, int untilHour) =>
        AssertStaysFresh(new AuditedNetwork(nodes, Small)
        {
            IsOn = (node, ms) => node == 0 || (ms >= fromHour * Hour && ms < untilHour * Hour),
        });

    [Fact]
    public void Nodes_AllOfflineInEveryWindow_StillAudit() => AssertStaysFresh(
        new AuditedNetwork(12, Small) { IsOn = (node, ms) => ms >= 3 * Hour + node * Minute && ms < 7 * Hour });

    [Theory]
    [InlineData(1, 3)]
    // The holder's first restart triggers larger audits, which replace the routine ones on the next two days.
    [InlineData(0, 5)]
    public void Audits_UnfinishedAtShutdown_ContinueInTheNextRound(int partTimeNode, int days)
    {
        var network = new AuditedNetwork(2, TwentyTerabytes)
        {
            IsOn = (node, ms) => node != partTimeNode || ms < 3 * Hour,
        };
        network.Run(days * Day);
        Assert.Equal(0, network.CountNotAuditedFor(2 * Day));
    }

    [Fact]
    public void Nodes_AllSuspendedInEveryWindow_AuditEverySecondDay() => AssertAuditedEverySecondDay(
        new AuditedNetwork(12, Small) { Suspends = true, IsOn = (_, ms) => ms is >= 17 * Hour and < 23 * Hour });

    [Fact]
    public void BackupAuditors_OnlineOnlyInTheFirstWindow_RunOverdueAuditsInIt()
    {
        var network = new AuditedNetwork(12, Small) { IsOn = (node, ms) => node == 0 || (node < 10 && ms < 2 * Hour) };
        AssertAuditedEverySecondDay(network);
        Assert.All(network.Audits, ms => Assert.InRange(ms % Day, 0, 31 * Minute));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(13)]
    [InlineData(21)]
    public void Auditors_ThatResumeBetweenWindows_DoNotWakeAnAuditedHolder(int hour)
    {
        var network = new AuditedNetwork(12, Small)
        {
            Suspends = true,
            IsOn = (node, ms) => node < 10 || (ms >= hour * Hour && ms < (hour + 2) * Hour),
        };
        AssertStaysFresh(network);
        Assert.All(network.Audits, ms => Assert.InRange(ms % (8 * Hour), 0, 31 * Minute));
    }

    [Fact]
    public void FirstAuditor_Offline_IsReplacedInTheNextWindows()
    {
        var network = new AuditedNetwork(12, Small) { IsOn = (node, _) => node < 10 };
        AssertStaysFresh(network);
        Assert.Equal([0, 8, 16], network.Audits.Select(ms => ms % Day / Hour).Distinct().Order());
    }

    [Fact]
    public void Results_AreSavedAndReportedInBatches_DuringTheWindow()
    {
        var network = new AuditedNetwork(2, 1_900);
        network.Run(2 * Day);
        Assert.InRange(network.Saves.Count, 2, 2 * 10);
        Assert.Equal(2, network.Reports.Count);
        Assert.All(network.Saves.Concat(network.Reports), ms => Assert.InRange(ms % Day, 0, Hour));
    }

    private static void AssertAuditedEverySecondDay(AuditedNetwork network)
    {
        for (var day = 0; day < 5; day++)
        {
            network.Run(Day);
            Assert.Equal(0, network.CountNotAuditedFor(2 * Day));
        }
    }

    /// <summary>Checks every hour, after a first day, that the reports show every replica as audited.</summary>
    private static void AssertStaysFresh(AuditedNetwork network, int days = 3)
    {
        network.Run(Day + 4 * Hour - network.ElapsedMs);
        while (network.ElapsedMs < (1 + days) * Day)
        {
            Assert.True(network.CountUnaudited() == 0, $"unaudited after {network.ElapsedMs / Hour} h");
            network.Run(Hour);
        }
    }
}
