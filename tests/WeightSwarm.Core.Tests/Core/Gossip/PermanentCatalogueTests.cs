using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;

namespace WeightSwarm.Tests.Core.Gossip;

public sealed class PermanentCatalogueTests
{
    private readonly CoreRig _bench = new();

    [Fact]
    public void RunningNode_KeepsItsCatalogueForThirtyYears()
    {
        _bench.Handle(new CoreInput.RecordPublishRequested(Entry(Founder, "org/model")));
        _bench.Wait(30 * 366 * Day);
        Assert.Empty(_bench.Ticks(1000).OfType<CoreOutput.DeleteRecordRequest>());
        Assert.Single(_bench.Core.View!.Models);
    }

    [Fact]
    public void LapsedEntriesAndCommits_AreStillReconciled()
    {
        var session = _bench.OpenEstablished(2);
        var draft = CommitCodec.Write(default, new("org/model", new('a', 40), default, 1, 1, 1), signedMs: 1);
        _bench.Handle(new CoreInput.RecordPublishRequested(Entry(Founder, "org/model")));
        _bench.Handle(new CoreInput.RecordPublishRequested(
            CreateSigned(Founder, draft.Kind, draft.Subject.ToArray(), draft.Body)));

        _bench.Wait(401 * Day);

        Assert.Equal(3, ReconcileFromEmpty(session));
    }

    [Theory]
    [InlineData(true, 0, true)]
    [InlineData(false, 0, false)]
    [InlineData(true, Hour, false)]
    public void IsCaughtUp_RequiresReconciliationAndAConfirmedClock(bool reconciles, long offMs, bool expected)
    {
        var session = _bench.OpenEstablished(2);
        _bench.Frame(session, new V1.Frame { Ping = new V1.Ping { UnixMs = (ulong)(_bench.Now.UnixMs + offMs) } });
        if (reconciles) ReconcileFromEmpty(session);
        Assert.False(_bench.Core.IsCaughtUp);
        _bench.Ticks(2 * TimingProfile.Drill.ProbeMs);
        Assert.Equal(expected, _bench.Core.IsCaughtUp);

        _bench.SetClock(_bench.Now.UnixMs + 300 * Day);
        _bench.ReportClock(session, _bench.Now.UnixMs);
        Assert.False(_bench.Core.IsCaughtUp, "the other peers have had no time to contradict the new clock");
    }

    [Fact]
    public void InheritedWithdrawal_CountsAsACurators_NotTheFounders()
    {
        var entry = EntryValue("org/model");
        _bench.Handle(
            new CoreInput.RecordPublishRequested(Charter(Founder, 2, ReplicationPolicy.Default, Curator(Bob, ""))));
        _bench.Handle(new CoreInput.RecordPublishRequested(
            CreateSigned(Founder, RecordKind.Entry, entry.ModelId.ToArray(),
                RecordBodyCodec.CreateInheritedWithdrawal(entry, default))));
        Assert.False(_bench.Core.FindWithdrawal(entry.ModelId)!.ByFounder);
        _bench.Handle(new CoreInput.RecordPublishRequested(Entry(Bob, "org/model")));
        Assert.NotNull(_bench.Core.View!.Find(entry.ModelId));
    }

    [Fact]
    public void StoredCuratorEntry_IsListedAgain_WhenAPeerSendsTheLostCharter()
    {
        var bench = new CoreRig(drill: false);
        bench.Wait(500 * Day);
        var expired = NodeRecord(Bob, 1, Now.UnixMs);
        var outputs = bench.Handle(new CoreInput.RecordsRestored([Entry(Bob, "org/model").Bytes, expired.Bytes]));
        Assert.Equal(expired.Id, Assert.Single(outputs.OfType<CoreOutput.DeleteRecordRequest>()).Record.Id);
        bench.Frame(
            bench.OpenEstablished(3), CoreRig.Push(Charter(Founder, ReplicationPolicy.Default, Curator(Bob, ""))));
        Assert.Single(bench.Core.View!.Models);
    }

    /// <summary>Returns the number of records that the node pushes to a peer that has none.</summary>
    private int ReconcileFromEmpty(SessionId session)
    {
        var opening = new V1.Frame
        {
            Reconcile = new RecordSetReconciler(new RecordReconciliationIndex())
            .Start(1, new byte[16])
        };
        return CoreRig.GetFramesTo(_bench.Frame(session, opening), session)
            .Sum(frame => frame.Push?.Envelopes.Count ?? 0);
    }
}
