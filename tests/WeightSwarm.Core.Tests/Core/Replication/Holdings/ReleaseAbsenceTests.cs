using System.Collections.Immutable;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

public sealed class ReleaseAbsenceTests : ReleaseTestBase
{
    [Theory]
    [InlineData(20_000, 4)]
    [InlineData(2_000, 0)]
    public void Trim_WaitContinuesAfterARestart_ForTheTimeThatIsLeft(long laterMs, int trims)
    {
        // The pin delays the start of the wait until the outputs are collected.
        Bench.Handle(new CoreInput.PinsChanged([Model]));
        Start(2, 3, 4, 5);
        Bench.Handle(new CoreInput.PinsChanged([]));
        var outputs = Advance(2 * Timings.PlanMs);
        Assert.Empty(Bench.Core.Releases);

        Bench = new CoreRig(clockOffsetMs: laterMs, earlierRun: outputs);
        Start(2, 3, 4, 5);
        Advance(2 * Timings.PlanMs);

        Assert.Equal(trims, Bench.Core.Releases.Length);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(3_600, false)]
    public void Trim_WaitRestarts_OnlyIfAHolderIsAwayForLongerThanUsual(uint usualAbsenceS, bool restarts)
    {
        UsualAbsenceS = usualAbsenceS;
        Start(2, 3, 4, 5);

        var outputs = TakeOffline(5);

        Assert.Equal(restarts, outputs.OfType<CoreOutput.SaveSurplusTimersRequest>().Any(save => save.SinceMs.IsEmpty));
        Assert.Empty(Bench.Core.Releases);
    }

    [Fact]
    public void Drain_IsListedBeforeTheNextPlannerPass()
    {
        Start(2);
        Demand();
        Assert.Equal(Enumerable.Repeat((1, 2), 4), Bench.Core.Releases.Select(r => (r.Copies, r.Needed)));
    }

    [Fact]
    public void Shrink_PrefersASliceThatCanGo_ToItsEarlierChoice()
    {
        Start(2, 3);
        PushRecord(3, RecordKind.Holding, Model.ToArray(), new V1.Holding());
        Demand(bytes: 1);
        Advance(2 * Timings.PlanMs);
        Assert.Equal(0, Assert.Single(Bench.Core.Releases).Slice);

        PushRecord(3, RecordKind.Holding, Model.ToArray(), new V1.Holding
        {
            Verified = Google.Protobuf.ByteString.CopyFrom(SliceSet.Create([2]).ToBitmap()),
        });

        Assert.Equal(2, AdvanceAnswering(_ => true).OfType<CoreOutput.TrashSliceRequest>().First().Slice);
    }

    [Fact]
    public void Drain_Finishes_WhileMostMonitorsAreKnownToBeDown()
    {
        Bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Charter(
            TestRecords.Founder, seq: 2, Bench.Core.Charter!.Policy with { Copies = 1 })));
        Start(2, 3, 4);
        TakeOffline(3, 4);
        Demand();

        var outputs = Advance(Timings.ReleaseStepMs + Timings.PlanMs + Timings.ReleaseWaitMs + 500);

        Assert.Equal(4, Answer(outputs, StorageChallengeOutcome.Proven).OfType<CoreOutput.TrashSliceRequest>().Count());
    }

    [Fact]
    public void Drain_Waits_WhileMostMonitorsAreOnlineButUnreachable()
    {
        Start(2, 3);
        Bench.Frame(Peers[2], CoreRig.Push(
            [.. Enumerable.Range(4, 5).Select(peer => Bench.NodeRecord(peer, 1, CoreRig.GetPeerAddress(peer)))]));
        Demand();

        Advance(Timings.PlanMs);

        Assert.Equal(
            Enumerable.Repeat("this node can reach fewer than half of the nodes that monitor it", 4),
            Bench.Core.Releases.Select(release => release.StatusText));
    }

    [Fact]
    public void Trim_WaitThatStartedInTheFuture_StartsNow()
    {
        var since = ImmutableSortedDictionary<int, long>.Empty.Add(0, 9_000);
        var timers = new SurplusTimers(new CoreOutbox(), [KeyValuePair.Create(Model, since)]);

        timers.Update([(Model, 0)], unixMs: 5_000);

        Assert.Equal(5_000, timers.GetSinceMs(Model, 0));
    }

    /// <summary>Disconnects peers, has the others report them down, and lets twelve seconds pass.</summary>
    private List<CoreOutput> TakeOffline(params int[] peers)
    {
        var sinceMs = (ulong)Bench.Now.UnixMs;
        foreach (var peer in peers) Bench.Handle(new CoreInput.SessionClosed(Peers[peer]));
        var outputs = Advance(Timings.ClockSkewMs + 1_000);
        foreach (var witness in Peers.Keys.Except(peers))
            foreach (var peer in peers)
                PushRecord(
                    witness, RecordKind.Observation, new SimKey(7, peer).Id.Hash.ToArray(),
                    new V1.Observation { Down = true, SinceMs = sinceMs });
        outputs.AddRange(Advance(6_000));
        Assert.All(peers, peer => Assert.NotNull(Bench.Core.GetAbsentSinceMs(new SimKey(7, peer).Id)));
        return outputs;
    }
}
