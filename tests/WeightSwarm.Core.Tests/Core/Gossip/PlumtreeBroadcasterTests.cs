using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Tests.Core.Protocol.Records;
using static WeightSwarm.Tests.Core.Gossip.CoreRig;

namespace WeightSwarm.Tests.Core.Gossip;

public sealed class PlumtreeBroadcasterTests
{
    private readonly CoreRig _bench = new();

    [Fact]
    public void Push_NewRecord_IsForwardedToEagerLinks_AndAnnouncedToLazyOnes()
    {
        var (from, eager, lazy, none) =
            (_bench.OpenLink(2), _bench.OpenLink(3), _bench.OpenLink(4), _bench.OpenEstablished(5));
        _bench.Frame(lazy, new V1.Frame { Prune = new V1.Prune() });
        var record = _bench.NodeRecord(9);
        var outputs = _bench.Frame(from, Push(record));
        Assert.Equal(
            record.Bytes.ToArray(), Assert.Single(GetFramesTo(outputs, eager)).Push.Envelopes[0].ToByteArray());
        Assert.Empty(GetFramesTo(outputs, from));
        Assert.Equal([record.Id.Prefix], Assert.Single(GetFramesTo(outputs, lazy)).IHave.Ids);
        Assert.Empty(GetFramesTo(outputs, none));
        Assert.Contains(outputs, o => o is CoreOutput.SaveRecordRequest p && p.Record.Id == record.Id);
    }

    [Fact]
    public void Push_SoonAfterAnother_IsAnnouncedInOneBatch()
    {
        var (from, lazy) = (_bench.OpenLink(2), _bench.OpenLink(3));
        _bench.Frame(lazy, new V1.Frame { Prune = new V1.Prune() });
        Assert.Single(GetFramesTo(_bench.Frame(from, Push(_bench.NodeRecord(9))), lazy));
        Assert.Equal(long.MaxValue, _bench.Core.NextBroadcastMs);
        var sent = _bench.Now;
        WeightSwarm.Core.Protocol.Records.Record[] later = [_bench.NodeRecord(10), _bench.NodeRecord(11)];
        _bench.Wait(10);
        foreach (var record in later) Assert.Empty(GetFramesTo(_bench.Frame(from, Push(record)), lazy));
        Assert.Equal(sent.MonotonicMs + TimingProfile.Drill.AnnounceMs, _bench.Core.NextBroadcastMs);
        _bench.Wait(TimingProfile.Drill.AnnounceMs - 11);
        Assert.Empty(_bench.Handle(new CoreInput.BroadcastDue()));
        _bench.Wait(1);
        var announced = Assert.Single(GetFramesTo(_bench.Handle(new CoreInput.BroadcastDue()), lazy));
        Assert.Equal(later.Select(r => r.Id.Prefix).Order(), announced.IHave.Ids);
    }

    [Fact]
    public void Push_SeveralRecords_AreForwardedInOneFrame()
    {
        var (from, eager) = (_bench.OpenLink(2), _bench.OpenLink(3));
        var push = Push(_bench.NodeRecord(9), _bench.NodeRecord(10), _bench.NodeRecord(11));
        Assert.Equal(push.Push.Envelopes, Assert.Single(GetFramesTo(_bench.Frame(from, push), eager)).Push.Envelopes);
    }

    [Fact]
    public void Push_MoreThanOneFrameHolds_IsSplitBelowLimit()
    {
        var (from, eager) = (_bench.OpenLink(2), _bench.OpenLink(3));
        // The incoming frame holds up to 62 KiB; outgoing frames hold up to 48 KiB.
        var records = Enumerable.Range(9, 1_000).Select(key => _bench.NodeRecord(key)).ToList();
        records = records[..(62 * 1024 / (records.Max(r => r.Bytes.Length) + 3))];
        var outputs = _bench.Frame(from, Push([.. records]));
        Assert.True(GetFramesTo(outputs, eager).Count > 1);
        Assert.True(GetFramesTo(outputs, eager).TrueForAll(f => f.CalculateSize() <= 64 * 1024));
        Assert.Equal(records.Count, GetFramesTo(outputs, eager).Sum(f => f.Push.Envelopes.Count));
    }

    /// <summary>The delays are exact to the millisecond, regardless of the tick interval.</summary>
    [Fact]
    public void IHave_UndeliveredRecord_IsRequestedAfter500MsThenEvery250()
    {
        SessionId[] announcers = [_bench.OpenLink(2), _bench.OpenLink(3), _bench.OpenLink(4)];
        var record = _bench.NodeRecord(9);
        foreach (var announcer in announcers) _bench.Frame(announcer, IHave(record));
        foreach (var (announcer, waitMs) in announcers.Zip([500L, 250L, 250L]))
        {
            Assert.Equal(_bench.Now.MonotonicMs + waitMs, _bench.Core.NextBroadcastMs);
            _bench.Wait(waitMs);
            var outputs = _bench.Handle(new CoreInput.BroadcastDue());
            Assert.Equal(announcer, Assert.IsType<CoreOutput.SendFrameRequest>(Assert.Single(outputs)).Session);
            Assert.Equal([record.Id.Prefix], GetFramesTo(outputs, announcer).Single().Graft.Ids);
        }
        _bench.Wait(250);
        Assert.Empty(_bench.Handle(new CoreInput.BroadcastDue()));
        Assert.Equal(long.MaxValue, _bench.Core.NextBroadcastMs);
    }

    /// <summary>Opens two links and waits until their initial reconciliation is over.</summary>
    private (SessionId One, SessionId Two) OpenReconciledLinks()
    {
        var links = (_bench.OpenLink(2), _bench.OpenLink(3));
        _bench.Ticks(2_400);
        // The peers have been silent for nearly the stream timeout, so keep the streams alive.
        foreach (var link in new[] { links.Item1, links.Item2 })
            _bench.Frame(link, new V1.Frame { Ping = new V1.Ping() });
        return links;
    }

    [Fact]
    public void Push_OldRecord_IsOnlyAnnounced_EvenToEagerLinks()
    {
        WeightSwarm.Core.Protocol.Records.Record[] records = [_bench.NodeRecord(9), _bench.NodeRecord(10)];
        _bench.Wait(TimingProfile.Drill.ClockSkewMs - 2_400);
        var (from, eager) = OpenReconciledLinks();
        Assert.NotNull(Assert.Single(GetFramesTo(_bench.Frame(from, Push(records[0])), eager)).Push);
        _bench.Wait(1);
        var announced = Assert.Single(GetFramesTo(_bench.Frame(from, Push(records[1])), eager));
        Assert.Equal([records[1].Id.Prefix], announced.IHave.Ids);
    }

    [Fact]
    public void Push_ManyOldRecords_AreReconciledInsteadOfAnnounced()
    {
        var records = Enumerable.Range(9, 1_500).Select(key => _bench.NodeRecord(key)).ToList();
        _bench.Wait(TimingProfile.Drill.ClockSkewMs);
        var (from, eager) = OpenReconciledLinks();
        List<CoreOutput> outputs = [];
        foreach (var batch in records.Chunk(100)) outputs.AddRange(_bench.Frame(from, Push([.. batch])));
        Assert.DoesNotContain(GetFramesTo(outputs, eager), f => f.Push is not null || f.Reconcile is not null);
        outputs.AddRange(_bench.Ticks(1_500));
        Assert.InRange(
            GetFramesTo(outputs, eager).Where(f => f.IHave is not null).Sum(f => f.IHave.Ids.Count), 1, 1_124);
        Assert.Single(GetFramesTo(outputs, eager), f => f.Reconcile is { Answer: false });
    }

    [Fact]
    public void Reconcile_WhileCatchingUpFromAnotherPeer_IsDeferred()
    {
        var record = _bench.NodeRecord(9);
        _bench.Wait(TimingProfile.Drill.ClockSkewMs);
        var (source, other) = OpenReconciledLinks();
        _bench.Frame(source, Push(record));
        var open = new RecordSetReconciler(new RecordReconciliationIndex())
            .Start(7, RangeFingerprintKey.DeriveSalt(new byte[32], 1));
        var declined = GetFramesTo(_bench.Frame(other, new V1.Frame { Reconcile = open }), other).Single().Reconcile;
        Assert.True(declined is { Answer: true, Session: 7, Ranges.Count: 0 });
        Assert.Contains(GetFramesTo(_bench.Frame(source, new V1.Frame { Reconcile = open }), source),
            f => f.Push is not null);
        Assert.Single(GetFramesTo(_bench.Ticks(1_200), other), f => f.Reconcile is { Answer: false });
    }

    [Fact]
    public void Push_Duplicate_PrunesSlowerLink()
    {
        var (first, second) = (_bench.OpenLink(2), _bench.OpenLink(3));
        var record = _bench.NodeRecord(9);
        _bench.Frame(first, Push(record));
        var outputs = _bench.Frame(second, Push(record));
        Assert.NotNull(Assert.Single(GetFramesTo(outputs, second)).Prune);
        Assert.DoesNotContain(
            GetFramesTo(_bench.Frame(first, Push(_bench.NodeRecord(10))), second), f => f.Push is not null);
        Assert.Empty(GetFramesTo(_bench.Frame(second, Push(record)), second));
        _bench.Wait(TimingProfile.Drill.GraftMs);
        Assert.NotNull(Assert.Single(GetFramesTo(_bench.Frame(second, Push(record)), second)).Prune);
    }

    /// <summary>
    /// The confirmation is needed because a crossing prune may have made the link lazy at the grafting end.
    /// </summary>
    [Fact]
    public void Graft_IsConfirmedOnlyOnLazyLink()
    {
        var (_, link) = (_bench.OpenLink(2), _bench.OpenLink(3));
        _bench.Frame(link, new V1.Frame { Prune = new V1.Prune() });
        var graft = new V1.Frame { Graft = new V1.Graft() };
        Assert.Empty(Assert.Single(GetFramesTo(_bench.Frame(link, graft), link)).Graft.Ids);
        Assert.Empty(GetFramesTo(_bench.Frame(link, graft), link));
    }

    [Fact]
    public void Prune_LastEagerLink_GraftsAnotherImmediately()
    {
        var (one, two, three) = (_bench.OpenLink(2), _bench.OpenLink(3), _bench.OpenEstablished(4));
        var prune = new V1.Frame { Prune = new V1.Prune() };
        Assert.Empty(_bench.Frame(one, prune));
        var outputs = _bench.Frame(two, prune);
        Assert.Empty(Assert.Single(GetFramesTo(outputs, one)).Graft.Ids);
        Assert.Empty(GetFramesTo(outputs, two).Concat(GetFramesTo(outputs, three)));
        Assert.Single(GetFramesTo(_bench.Frame(two, Push(_bench.NodeRecord(9))), one), f => f.Push is not null);
    }

    [Fact]
    public void OwnRecord_IsPushedToLazyLinksToo()
    {
        var lazy = _bench.OpenLink(2);
        _bench.Frame(lazy, new V1.Frame { Prune = new V1.Prune() });
        var outputs =
            _bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Entry(TestRecords.Founder, "a/b")));
        Assert.Single(GetFramesTo(outputs, lazy), f => f.Push is not null);
    }

    [Fact]
    public void IHave_UndeliveredRecord_IsRequestedFromEachAnnouncerInTurn()
    {
        var (one, two) = (_bench.OpenLink(2), _bench.OpenLink(3));
        var record = _bench.NodeRecord(9);
        _bench.Frame(one, IHave(record));
        _bench.Frame(two, IHave(record));
        var early = _bench.Ticks(400);
        Assert.DoesNotContain(GetFramesTo(early, one).Concat(GetFramesTo(early, two)), f => f.Graft is not null);
        var due = _bench.Ticks(200);
        Assert.Equal([record.Id.Prefix], GetFramesTo(due, one).Single(f => f.Graft is not null).Graft.Ids);
        Assert.DoesNotContain(GetFramesTo(due, two), f => f.Graft is not null);
        Assert.Single(GetFramesTo(_bench.Ticks(300), two), f => f.Graft is not null);
        var later = _bench.Ticks(1_500);
        Assert.DoesNotContain(GetFramesTo(later, one).Concat(GetFramesTo(later, two)), f => f.Graft is not null);
    }

    [Fact]
    public void IHave_DeliveredRecord_IsNotRequested()
    {
        var (one, two) = (_bench.OpenLink(2), _bench.OpenLink(3));
        var record = _bench.NodeRecord(9);
        _bench.Frame(one, IHave(record));
        _bench.Frame(two, Push(record));
        Assert.DoesNotContain(GetFramesTo(_bench.Ticks(1_000), one), f => f.Graft is not null);
    }

    [Fact]
    public void Graft_IsAnsweredWithTheRecordAndMakesTheLinkEager()
    {
        var (from, lazy) = (_bench.OpenLink(2), _bench.OpenLink(3));
        _bench.Frame(lazy, new V1.Frame { Prune = new V1.Prune() });
        var record = _bench.NodeRecord(9);
        _bench.Frame(from, Push(record));
        var graft = new V1.Frame { Graft = new V1.Graft { Ids = { record.Id.Prefix, 12345 } } };
        Assert.Single(GetFramesTo(_bench.Frame(lazy, graft), lazy).Single(f => f.Push is not null).Push.Envelopes);
        Assert.Single(GetFramesTo(_bench.Frame(from, Push(_bench.NodeRecord(10))), lazy), f => f.Push is not null);
    }

    [Fact]
    public void Push_TooManyRecords_ClosesStream()
    {
        var session = _bench.OpenLink(2);
        var push = new V1.Push();
        for (var i = 0; i < 1025; i++) push.Envelopes.Add(ByteString.CopyFrom(1));
        var outputs = _bench.Frame(session, new V1.Frame { Push = push });
        Assert.Contains("1025", GetCloseReason(outputs, session), StringComparison.Ordinal);
    }

    [Fact]
    public void Push_InvalidSignature_ClosesStream()
    {
        var session = _bench.OpenLink(2);
        var envelope = V1.Envelope.Parser.ParseFrom(_bench.NodeRecord(9).Bytes.Span);
        envelope.Seq++;
        var push = new V1.Push { Envelopes = { envelope.ToByteString() } };
        var outputs = _bench.Frame(session, new V1.Frame { Push = push });
        Assert.Contains("BadSignature", GetCloseReason(outputs, session), StringComparison.Ordinal);
    }

    [Fact]
    public void Push_LosingRecordOfEquivocation_IsNotForwarded()
    {
        var (from, to) = (_bench.OpenLink(2), _bench.OpenLink(3));
        WeightSwarm.Core.Protocol.Records.Record[] halves =
        [
            TestRecords.NodeRecord(TestRecords.Bob, 5, _bench.Now.UnixMs, 30_000, free: 1),
            TestRecords.NodeRecord(TestRecords.Bob, 5, _bench.Now.UnixMs, 30_000, free: 2),
        ];
        var ordered = halves.OrderByDescending(h => h.Id).ToList();
        Assert.Single(GetFramesTo(_bench.Frame(from, Push(ordered[0])), to), f => f.Push is not null);
        Assert.Empty(GetFramesTo(_bench.Frame(from, Push(ordered[1])), to));
        Assert.Equal((ulong)(ordered[0] == halves[0] ? 1 : 2), _bench.Core.Nodes[TestRecords.Bob.Id].FreeBytes);
    }

    [Fact]
    public void OwnRecordFromNetwork_IsSupersededWithHigherSequenceNumber()
    {
        var session = _bench.OpenLink(2);
        var ahead = TestRecords.NodeRecord(
            TestRecords.Alice, (ulong)_bench.Now.UnixMs + 4_000, _bench.Now.UnixMs, 30_000, free: 77);
        _bench.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo([], "", "", false, "test", 0)));
        _bench.Frame(session, Push(ahead));
        _bench.Ticks(300);
        var own = _bench.Core.Records.Single(r => r.Author == TestRecords.Alice.Id);
        Assert.True(own.Seq > ahead.Seq, $"{own.Seq} is not above {ahead.Seq}");
        Assert.NotEqual(77UL, _bench.Core.Nodes[TestRecords.Alice.Id].FreeBytes);
    }
}
