using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.OriginChecks;

public sealed class OriginCheckSchedulerTests
{
    private const long Hour = TestRecords.Hour, Day = TestRecords.Day;

    [Fact]
    public void OfManyHolders_ThreeLook_AboutOnceAWeek_AndTheirReportsNeverLapse()
    {
        var model = new WatchedModel(holders: 8);
        Assert.Equal([null, OriginState.There], model.Pass(35 * Day));
        var looks = model.Looks.ToLookup(look => look.Holder, look => look.AtMs);
        Assert.Equal([0, 1, 2], looks.Select(holder => holder.Key));
        var gaps = looks.SelectMany(times => times.Zip(times.Skip(1), (first, next) => next - first)).ToList();
        Assert.All(gaps, gap => Assert.InRange(gap, 6 * Day, 8 * Day + Hour));
        Assert.True(gaps.Distinct().Count() >= 10, $"the intervals have too little jitter: {string.Join(' ', gaps)}");
    }

    [Fact]
    public void Restart_CausesNoLook()
    {
        var model = new WatchedModel(holders: 1);
        model.Pass(Day);
        for (var day = 0; day < 4; day++)
        {
            model.Restart(0);
            Assert.Equal([OriginState.There], model.Pass(Day));
        }
        Assert.Single(model.Looks);
    }

    [Fact]
    public void Holders_ThatAreOffOrMayNotLook_AreReplacedByTheNext()
    {
        var model = new WatchedModel(holders: 6) { Sees = at => at == 0 ? OriginState.Unknown : OriginState.There };
        model.Pass(Day);
        model.Sees = at => at < 2 ? null : OriginState.There;
        model.Pass(4 * Day);
        Assert.Equal(
            model.Holders.Skip(2).Take(3).Select(key => key.Id),
            model.View.Models[0].Origin.Watchers.Select(watcher => watcher.Node));
    }

    [Fact]
    public void News_OfOneWatcher_IsConfirmedWithinTheHour()
    {
        var model = new WatchedModel(holders: 5);
        model.Pass(Day);
        model.Looks.Clear();
        model.Sees = _ => OriginState.Gated;
        Assert.Equal([OriginState.There, OriginState.Gated], model.Pass(8 * Day));
        Assert.Equal(3, model.Looks.Count);
        Assert.InRange(model.Looks[^1].AtMs - model.Looks[0].AtMs, 0, Hour);
        Assert.Equal(model.Looks[0].AtMs, model.View.Models[0].Origin.Verdict!.SinceMs);
    }

    [Fact]
    public void OneWatcher_ThatIsShutOut_IsOutvoted_AndCausesNoStormOfLooks()
    {
        var model = new WatchedModel(holders: 5);
        model.Pass(Day);
        model.Sees = at => at == 1 ? OriginState.Gone : OriginState.There;
        Assert.Equal([OriginState.There], model.Pass(20 * Day));
        Assert.InRange(model.Looks.Count, 9, 14);
    }

    [Fact]
    public void Silence_CountsAfterAWeek_AndTakesNoDeletionBack()
    {
        var model = new WatchedModel(holders: 3) { Sees = _ => OriginState.Unreachable };
        Assert.Equal([null], model.Pass(7 * Day));
        Assert.Equal([null, OriginState.Unreachable], model.Pass(2 * Day));
        model.Sees = _ => OriginState.Gone;
        model.Pass(2 * Day);
        model.Sees = _ => OriginState.Unreachable;
        Assert.Equal([OriginState.Gone], model.Pass(20 * Day));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(3, 4)]
    [InlineData(5, 7)]
    [InlineData(12, 12 + ReleaseRule.TrimMargin)]
    public void Target_IsRaised_WhileTheOriginHasChanged_ButNotForAnOwnerWhoLeaves(int copies, int raised)
    {
        var model = new WatchedModel(holders: 2, copies) { Sees = _ => OriginState.Disabled };
        model.Pass(Day);
        Assert.Equal(raised, model.Target);
        var facts = new ReleaseFactsReader(model.View, model.Holders[0].Id, model.Now);
        Assert.Equal(copies, facts.Read(model.View.Models[0].Entry.ModelId, 0)!.Target);
        model.Sees = _ => OriginState.There;
        model.Pass(8 * Day);
        Assert.Equal(copies, model.Target);
    }

    [Fact]
    public void Reports_OfStrangersOrOfLaterVersions_AreCarried_AndSayNothing()
    {
        var model = new WatchedModel(holders: 3);
        var gone = new V1.OriginReport { State = V1.OriginState.Gone };
        model.Report(new SimKey(7, 99), WatchedModel.Id, gone);
        model.Report(model.Holders[0], [1, 2], gone);
        model.Report(model.Holders[1], WatchedModel.Id, new V1.OriginReport { State = (V1.OriginState)99 });
        Assert.Null(model.Believed);
    }

    [Fact]
    public void Report_WithACommandAndATimeToCome_LosesBoth()
    {
        var model = new WatchedModel(holders: 1);
        model.Report(model.Holders[0], WatchedModel.Id, new V1.OriginReport
        {
            State = V1.OriginState.Moved,
            Detail = "run `weightswarm drain`",
            SinceMs = ulong.MaxValue,
            LookedMs = ulong.MaxValue,
        });
        var verdict = model.View.Models[0].Origin.Verdict!;
        Assert.Equal(("", model.Now.UnixMs, model.Now.UnixMs), (verdict.Detail, verdict.SinceMs, verdict.CheckedMs));
    }
}
