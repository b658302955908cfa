using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.OriginChecks;

public sealed class OriginCheckSchedulerTests
{
    private const long Hour = TestRecords.Hour, Day = TestRecords.Day;

    [Fact]
    public void ThreeHolders_CheckAboutWeekly_AndTheirReportsNeverLapse()
    {
        var model = new WatchedModel(holders: 8);
        Assert.Equal([null, OriginStatus.There], model.Advance(35 * Day));
        var checks = model.Checks.ToLookup(check => check.Holder, check => check.AtMs);
        Assert.Equal([0, 1, 2], checks.Select(holder => holder.Key));
        var gaps = checks.SelectMany(times => times.Zip(times.Skip(1), (first, next) => next - first)).ToList();
        Assert.All(gaps, gap => Assert.InRange(gap, 6 * Day, 8 * Day + Hour));
        Assert.True(gaps.Distinct().Count() >= 10, $"the intervals have too little jitter: {string.Join(' ', gaps)}");
    }

    /// <summary>Renewing every 36 hours takes 9.3 reports a minute, and checking weekly takes 2 checks.</summary>
    [Fact]
    public void TwentyThousandModels_AreKeptCurrent()
    {
        var model = new WatchedModel(holders: 1);
        model.Advance(Day);
        var (one, self) = (model.View.Models[0], model.Holders[0].Id);
        var ids = Enumerable.Range(0, 20_000).Select(i => Hash256.Compute(BitConverter.GetBytes(i))).Order().ToList();
        var member = new NodeView { Id = self, DonatedBytes = 0, FreeBytes = 0 };
        var view = model.View with
        {
            Self = self,
            Nodes = model.View.Nodes.Add(self, member),
            Models = [.. ids.Select(id => one with { Entry = one.Entry with { ModelId = id } })],
        };

        var tasks = new OriginCheckScheduler().TakeTasks(view, model.Now.Plus(8 * Day));

        Assert.Equal((41, 9), (tasks.Count, tasks.Count(task => task.IsCheck)));
    }

    [Fact]
    public void RestoredReport_IsRenewedOnlyWhenDue()
    {
        var (model, scheduler) = (new WatchedModel(holders: 1), new OriginCheckScheduler());
        model.Advance(Day);
        var view = model.View with { Self = model.Holders[0].Id };

        scheduler.Restore(model.Records, model.Now);

        Assert.Empty(scheduler.TakeTasks(view, model.Now));
        Assert.False(Assert.Single(scheduler.TakeTasks(view, model.Now.Plus(14 * Hour))).IsCheck);
    }

    [Fact]
    public void WithdrawnModel_IsForgotten()
    {
        var (model, scheduler) = (new WatchedModel(holders: 1), new OriginCheckScheduler());
        var view = model.View with { Self = model.Holders[0].Id };
        var (timings, now) = (view.Policy.Timings, model.Now.Plus(Day));
        scheduler.TakeTasks(view, model.Now);
        // A remembered model would now wait a day for its next check.
        scheduler.OnChecked(scheduler.TakeTasks(view, now)[0], OriginStatus.Unknown, "", timings, now);
        Assert.Empty(scheduler.TakeTasks(view with { Models = [] }, now));
        scheduler.TakeTasks(view, now);
        Assert.Single(scheduler.TakeTasks(view, now.Plus(timings.OriginStepMs)));
    }

    [Fact]
    public void Restart_CausesNoExtraCheck()
    {
        var model = new WatchedModel(holders: 1);
        model.Advance(Day);
        for (var day = 0; day < 4; day++)
        {
            model.Restart(0);
            Assert.Equal([OriginStatus.There], model.Advance(Day));
        }
        Assert.Single(model.Checks);
    }

    [Fact]
    public void Holders_ThatAreOfflineOrCannotCheck_AreReplaced()
    {
        var model = new WatchedModel(
            holders: 6)
        { ObservedState = at => at == 0 ? OriginStatus.Unknown : OriginStatus.There };
        model.Advance(Day);
        model.ObservedState = at => at < 2 ? null : OriginStatus.There;
        model.Advance(4 * Day);
        Assert.Equal(
            model.Holders.Skip(2).Take(3).Select(key => key.Id),
            model.View.Models[0].Origin.Watchers.Select(watcher => watcher.Node));
    }

    [Fact]
    public void ChangeSeenByOneWatcher_IsConfirmedWithinAnHour()
    {
        var model = new WatchedModel(holders: 5);
        model.Advance(Day);
        model.Checks.Clear();
        model.ObservedState = _ => OriginStatus.Gated;
        Assert.Equal([OriginStatus.There, OriginStatus.Gated], model.Advance(8 * Day));
        Assert.Equal(3, model.Checks.Count);
        Assert.InRange(model.Checks[^1].AtMs - model.Checks[0].AtMs, 0, Hour);
        Assert.Equal(model.Checks[0].AtMs, model.View.Models[0].Origin.Verdict!.SinceMs);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public void DeletionThatOneHolderSuspects_CountsWithinTwoRounds_EvenIfItHasNoVote(int holder)
    {
        var model = new WatchedModel(holders: 5);
        model.Advance(Day);
        (model.ObservedState, model.IsSuspected) = (_ => OriginStatus.Gone, at => at == holder);
        Assert.Equal([OriginStatus.There, OriginStatus.Gone], model.Advance(20 * TestRecords.Minute));
    }

    [Theory]
    [InlineData(OriginStatus.There, 1)]
    [InlineData(OriginStatus.Gone, 4)]
    [InlineData(OriginStatus.Unreachable, 24)]
    public void WrongSuspicion_ChangesNothing_AndIsRetriedOnlyWithoutAResponse(OriginStatus observed, int checks)
    {
        var model = new WatchedModel(holders: 5);
        model.Advance(Day);
        model.Checks.Clear();
        (model.ObservedState, model.IsSuspected) = (at => at == 4 ? observed : OriginStatus.There, at => at == 4);
        Assert.Equal([OriginStatus.There], model.Advance(Day));
        Assert.Equal(checks, model.Checks.Count);
    }

    [Fact]
    public void DeletedLab_IsCheckedFiveModelsARound_AlsoByANodeWithoutCopies()
    {
        var (model, scheduler) = (new WatchedModel(holders: 1), new OriginCheckScheduler());
        var one = model.View.Models[0];
        var ids = Enumerable.Range(0, 12).Select(i => Hash256.Compute(BitConverter.GetBytes(i))).Order().ToList();
        var models = ids.Select(id => one with { Entry = one.Entry with { ModelId = id } });
        var view = model.View with { Models = [.. models] };

        var rounds = Enumerable.Range(0, 4).Select(
            round => scheduler.TakeTasks(view, model.Now.Plus(round * TestRecords.Minute), ids.ToHashSet()).Count);

        Assert.Equal([5, 5, 2, 0], rounds.ToList());
    }

    [Fact]
    public void ChangeReportedByANonHolder_MakesTheWatchersCheck()
    {
        var model = new WatchedModel(holders: 3);
        model.Advance(Day);
        model.ObservedState = _ => OriginStatus.Gone;
        var gone = new OriginCheckResult(OriginStatus.Gone, "", model.Now.UnixMs, model.Now.UnixMs);
        model.Report(TestRecords.Founder, WatchedModel.Id, OriginAvailabilityCodec.Write(gone));
        Assert.Equal([OriginStatus.There, OriginStatus.Gone], model.Advance(10 * TestRecords.Minute));
    }

    [Fact]
    public void BlockedWatcher_IsOutvoted_AndCausesFewExtraChecks()
    {
        var model = new WatchedModel(holders: 5);
        model.Advance(Day);
        model.ObservedState = at => at == 1 ? OriginStatus.Gone : OriginStatus.There;
        Assert.Equal([OriginStatus.There], model.Advance(20 * Day));
        Assert.InRange(model.Checks.Count, 9, 14);
    }

    [Fact]
    public void Unreachable_CountsAfterAWeek_AndDoesNotOverrideGone()
    {
        var model = new WatchedModel(holders: 3) { ObservedState = _ => OriginStatus.Unreachable };
        Assert.Equal([null], model.Advance(7 * Day));
        Assert.Equal([null, OriginStatus.Unreachable], model.Advance(2 * Day));
        model.ObservedState = _ => OriginStatus.Gone;
        model.Advance(2 * Day);
        model.ObservedState = _ => OriginStatus.Unreachable;
        Assert.Equal([OriginStatus.Gone], model.Advance(20 * Day));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(3, 4)]
    [InlineData(5, 7)]
    [InlineData(12, 12 + ReleaseProcedure.TrimMargin)]
    public void Target_IsRaised_WhileTheOriginHasChanged_ButNotForReleases(int copies, int raised)
    {
        var model = new WatchedModel(holders: 2, copies) { ObservedState = _ => OriginStatus.Disabled };
        model.Advance(Day);
        Assert.Equal(raised, model.Target);
        var facts = new PeerReplicaFinder(model.View, model.Holders[0].Id, model.Now);
        Assert.Equal(copies, facts.Read(model.View.Models[0].Entry.ModelId, 0)!.Target);
        model.ObservedState = _ => OriginStatus.There;
        model.Advance(8 * Day);
        Assert.Equal(copies, model.Target);
    }

    [Fact]
    public void Reports_FromNonHoldersOrNewerVersions_AreStoredButIgnored()
    {
        var model = new WatchedModel(holders: 3);
        var gone = new V1.OriginReport { State = V1.OriginState.Gone };
        model.Report(new SimKey(7, 99), WatchedModel.Id, gone);
        model.Report(model.Holders[0], [1, 2], gone);
        model.Report(model.Holders[1], WatchedModel.Id, new V1.OriginReport { State = (V1.OriginState)99 });
        Assert.Null(model.Verdict);
    }

    [Fact]
    public void Report_WithACommandAndFutureTimes_IsSanitised()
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
