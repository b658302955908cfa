using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Swarm;

/// <summary>
/// Renewal of a node's own records. Drill timings: 30 s leases, renewed every 10 s, 5 s of clock skew allowed.
/// </summary>
public sealed class RecordLeaseRenewerTests
{
    private const int Second = 1_000;
    private static readonly long _renewMs = TimingProfile.Drill.LeaseRenewMs;

    private static readonly CoreInput _described = new CoreInput.NodeDescriptionChanged(
        new AdvertisedNodeInfo([(IPAddress.Parse("10.0.1.1"), 7000, 7001)], "", "", false, "1", 1));

    private readonly SimDisk _disk = new(1L << 40);
    private readonly CoreRig _bench;

    public RecordLeaseRenewerTests()
    {
        _bench = new CoreRig(disk: _disk);
        _bench.Handle(_described);
        Hold(1, 0);
        Hold(2, 0, 3);
    }

    private static Hash256 Model(int number) => Hash256.Compute([(byte)number, (byte)(number >> 8)]);

    private void Hold(int model, params int[] slices) =>
        _bench.Handle(new CoreInput.HeldSlicesReported(Model(model), SliceSet.Create(slices), InPlace: false));

    private static List<Record> GetPublished(IEnumerable<CoreOutput> outputs, RecordKind kind) => [.. outputs
        .OfType<CoreOutput.SaveRecordRequest>().Select(p => p.Record)
        .Where(r => r.Kind == kind && r.Author == TestRecords.Alice.Id)];

    private Record Current(RecordKind kind, Hash256? model = null) => _bench.Core.Records.Single(r =>
        r.Author == TestRecords.Alice.Id && r.Kind == kind && (model is null || RecordBodyCodec.GetModel(r) == model));

    private List<Record> GetRenewable() => [.. _bench.Core.Records.Where(
        r => r.Author == TestRecords.Alice.Id && LeaseRenewalCodec.MayRenew(r.Kind))];

    private static void AssertLists(Record renewal, IEnumerable<Record> records) => Assert.Equal(
        records.Select(r => r.Id.Prefix).Order(), LeaseRenewalCodec.GetListedIds(renewal).ToArray());

    [Fact]
    public void IdleNode_RenewsAllRecordsWithOneRenewalPerPeriod()
    {
        var first = _bench.Ticks(5 * Second);
        Assert.Equal(
            (1, 2), (GetPublished(first, RecordKind.Node).Count, GetPublished(first, RecordKind.Holding).Count));
        var renewable = GetRenewable();
        var later = _bench.Ticks(100 * Second);
        Assert.Empty(GetPublished(later, RecordKind.Node));
        Assert.Empty(GetPublished(later, RecordKind.Holding));
        var renewals = GetPublished(later, RecordKind.Renewal);
        Assert.Equal(100 * Second / _renewMs, renewals.Count);
        Assert.All(renewals, r => AssertLists(r, renewable));
        Assert.Equal(renewable.Select(r => r.Id), GetRenewable().Select(r => r.Id));
    }

    [Fact]
    public void Renewal_IsDueWhenOldestLeaseIsOnePeriodOld_AndWakesTheCore()
    {
        _bench.Handle(new CoreInput.Tick());
        var publishedMs = _bench.Now.MonotonicMs;
        // A republished record gets a new lease; the oldest lease determines when to renew.
        _bench.Ticks(4 * Second);
        Hold(1, 5);
        Assert.Empty(GetPublished(_bench.Ticks(_renewMs - 4 * Second - 100), RecordKind.Renewal));
        Assert.InRange(_bench.Core.NextWakeMs, _bench.Now.MonotonicMs, publishedMs + _renewMs);
        Assert.Single(GetPublished(_bench.Ticks(100), RecordKind.Renewal));
        Assert.Empty(GetPublished(_bench.Ticks(_renewMs - 100), RecordKind.Renewal));
        Assert.Single(GetPublished(_bench.Ticks(100), RecordKind.Renewal));
    }

    [Fact]
    public void ChangedHolding_IsPublishedImmediately_AndListedInRenewals()
    {
        _bench.Ticks(35 * Second);
        var old = Current(RecordKind.Holding, Model(1));
        Hold(1, 7);
        var changed = Assert.Single(GetPublished(_bench.Ticks(1 * Second), RecordKind.Holding));
        var renewal = GetPublished(_bench.Ticks((int)_renewMs), RecordKind.Renewal).Last();
        AssertLists(renewal, GetRenewable());
        Assert.Contains(changed.Id.Prefix, LeaseRenewalCodec.GetListedIds(renewal).ToArray());
        Assert.DoesNotContain(old.Id.Prefix, LeaseRenewalCodec.GetListedIds(renewal).ToArray());
    }

    /// <summary>A holding that this run no longer has is retracted explicitly.</summary>
    [Fact]
    public void HoldingLostSincePreviousRun_IsRetractedAfterStartupLoad()
    {
        _bench.Ticks(45 * Second);
        var restored = Current(RecordKind.Holding, Model(2));
        var next = Restart();
        Assert.Contains(next.Core.Records, r => r.Id == restored.Id);
        next.Handle(new CoreInput.HeldSlicesReported(Model(1), SliceSet.Create([0]), InPlace: false));
        next.Handle(new CoreInput.StartupLoadCompleted());
        var outputs = next.Ticks(100);
        var retraction = Assert.Single(
            GetPublished(outputs, RecordKind.Holding), r => RecordBodyCodec.GetModel(r) == Model(2));
        Assert.True(RecordBodyCodec.ReadHolding(retraction).Verified.IsEmpty);
        Assert.InRange(retraction.IssuedMs, restored.IssuedMs + 1, next.Now.UnixMs);
        Assert.DoesNotContain(next.Core.Records, r => r.Id == restored.Id);
        // From then on, the retraction is renewed like any other record of this run.
        var renewal = GetPublished(next.Ticks((int)_renewMs), RecordKind.Renewal).Last();
        AssertLists(renewal, next.Core.Records.Where(r => LeaseRenewalCodec.MayRenew(r.Kind)));
        Assert.Equal(3, LeaseRenewalCodec.GetListedIds(renewal).Length);
        Assert.False(LeaseRenewalCodec.Lists(renewal, restored));
    }

    /// <summary>After restoring keys or an old database, only peers have the previous run's holdings.</summary>
    [Fact]
    public void HoldingThatOnlyAPeerRemembers_IsRetractedOnTheNextTick()
    {
        _bench.Ticks(5 * Second);
        var next = new CoreRig(clockOffsetMs: 10 * Second);
        next.Handle(_described);
        next.Handle(new CoreInput.StartupLoadCompleted());
        next.Ticks(100);

        next.Frame(next.OpenLink(20), CoreRig.Push(Current(RecordKind.Holding, Model(2))));

        var retraction = Assert.Single(GetPublished(next.Ticks(100), RecordKind.Holding));
        Assert.Equal(Model(2), RecordBodyCodec.GetModel(retraction));
        Assert.True(RecordBodyCodec.ReadHolding(retraction).Verified.IsEmpty);
        Assert.Null(next.Core.CloneReason);
    }

    /// <summary>Loading many models from slow disks can outlast the startup quiet period.</summary>
    [Fact]
    public void Holdings_DuringSlowStartupLoad_StayValid()
    {
        _bench.Ticks(45 * Second);
        var restored = GetRenewable().Where(r => r.Kind == RecordKind.Holding).ToList();
        var next = Restart();
        next.Handle(new CoreInput.HeldSlicesReported(Model(1), SliceSet.Create([0]), InPlace: false));
        var outputs = next.Ticks(100 * Second);
        Assert.DoesNotContain(GetPublished(outputs, RecordKind.Holding), r => RecordBodyCodec.GetModel(r) == Model(2));
        var late = restored.Single(r => RecordBodyCodec.GetModel(r) == Model(2));
        Assert.True(LeaseRenewalCodec.Lists(GetPublished(outputs, RecordKind.Renewal).Last(), late));
        next.Handle(new CoreInput.HeldSlicesReported(Model(2), SliceSet.Create([0, 3]), InPlace: false));
        next.Handle(new CoreInput.StartupLoadCompleted());
        outputs = next.Ticks(30 * Second);
        Assert.All(
            GetPublished(outputs, RecordKind.Holding),
            r => Assert.False(RecordBodyCodec.ReadHolding(r).Verified.IsEmpty));
        Assert.Equal(3, LeaseRenewalCodec.GetListedIds(GetPublished(outputs, RecordKind.Renewal).Last()).Length);
    }

    /// <summary>Setting the clock soon after startup must not drop any holding.</summary>
    [Fact]
    public void ClockChange_DuringStartupLoad_KeepsRestoredHoldings()
    {
        _bench.Ticks(45 * Second);
        var restored = GetRenewable().Where(r => r.Kind == RecordKind.Holding).ToList();
        var next = Restart();
        next.SetClock(next.Now.UnixMs + 4 * Second);
        var outputs = next.Ticks(2 * Second);
        var renewal = Assert.Single(GetPublished(outputs, RecordKind.Renewal));
        Assert.All(restored, r => Assert.True(LeaseRenewalCodec.Lists(renewal, r)));
        foreach (var model in new[] { 1, 2 })
            next.Handle(new CoreInput.HeldSlicesReported(Model(model), SliceSet.Create([0]), InPlace: false));
        outputs.AddRange(next.Ticks(60 * Second));
        Assert.DoesNotContain(outputs, o => o is CoreOutput.DeleteRecordRequest { Record.Kind: RecordKind.Holding });
    }

    /// <summary>Creates the node's next run, with its stored records and sequence numbers.</summary>
    private CoreRig Restart()
    {
        var next = new CoreRig(disk: _disk);
        next.Wait(_bench.Now.UnixMs - next.Now.UnixMs);
        next.Handle(_described);
        next.Handle(new CoreInput.RecordsRestored([.. _bench.Core.Records.Select(r => r.Bytes)]));
        return next;
    }

    [Fact]
    public void Records_WhileACloneIsActive_AreRepublishedInsteadOfRenewed()
    {
        _bench.Ticks(5 * Second);
        for (var round = 0; round < 4; round++)
        {
            var now = _bench.Now.UnixMs;
            var cloned = TestRecords.CreateSigned(
                TestRecords.Alice, RecordKind.Renewal, [], LeaseRenewalCodec.Write([(ulong)round]), 30_000,
                (ulong)now + 1, now);
            _bench.Frame(_bench.OpenEstablished(20 + round), CoreRig.Push(cloned));
            Assert.NotNull(_bench.Core.CloneReason);
            var outputs = _bench.Ticks(12 * Second);
            Assert.Empty(GetPublished(outputs, RecordKind.Renewal));
            Assert.NotEmpty(GetPublished(outputs, RecordKind.Node));
            Assert.Equal(2, GetPublished(outputs, RecordKind.Holding).DistinctBy(r => r.Key).Count());
        }
        // Renewals resume once the clone is silent.
        _bench.Ticks(45 * Second);
        AssertLists(Current(RecordKind.Renewal), GetRenewable());
        Assert.Equal(3, GetRenewable().Count);
    }

    [Theory]
    [InlineData(new int[0], 1)]
    [InlineData(new[] { 1 }, 31)]
    public void HoldingOfAKnownClone_IsReplaced_AtOnceIfItIsEmpty(int[] slices, int seconds)
    {
        _bench.Ticks(2 * Second);
        var own = RecordBodyCodec.ReadHolding(Current(RecordKind.Holding, Model(2)));
        var body = new V1.Holding { Verified = ByteString.CopyFrom(SliceSet.Create(slices).ToBitmap()) };
        for (var round = 0; round < 2; round++)
        {
            _bench.Ticks(Second);
            var now = _bench.Now.UnixMs;
            _bench.Frame(_bench.OpenEstablished(20 + round), CoreRig.Push(TestRecords.CreateSigned(
                TestRecords.Alice, RecordKind.Holding, Model(2).ToArray(), body, 30_000, (ulong)now + 1, now)));
        }

        _bench.Ticks(seconds * Second);

        Assert.Equal(own, RecordBodyCodec.ReadHolding(Current(RecordKind.Holding, Model(2))));
    }

    [Fact]
    public void OwnRenewal_ReceivedWithHigherSequence_IsSuperseded()
    {
        _bench.Ticks(15 * Second);
        var newer = (ulong)_bench.Now.UnixMs + 4_000;
        var foreign = TestRecords.CreateSigned(
            TestRecords.Alice, RecordKind.Renewal, [], LeaseRenewalCodec.Write([]), 30_000, newer,
            _bench.Now.UnixMs - 20_000);
        _bench.Frame(_bench.OpenEstablished(20), CoreRig.Push(foreign));
        _bench.Ticks(60 * Second);
        var renewal = Current(RecordKind.Renewal);
        Assert.True(renewal.Seq > newer);
        AssertLists(renewal, GetRenewable());
        Assert.Equal(3, GetRenewable().Count);
    }

    [Theory]
    [InlineData(60)]
    [InlineData(-4)]
    public void Renewal_WhenWallClockIsSet_IsRepublishedImmediately(int seconds)
    {
        _bench.Ticks(15 * Second);
        _bench.SetClock(_bench.Now.UnixMs + seconds * (long)Second);
        var renewals = GetPublished(_bench.Ticks(1 * Second), RecordKind.Renewal);
        Assert.NotEmpty(renewals);
        _bench.Ticks(60 * Second);
        AssertLists(Current(RecordKind.Renewal), GetRenewable());
        Assert.Equal(3, GetRenewable().Count);
    }

    /// <summary>Peers never accepted the future-dated records, so they may send back the older ones.</summary>
    [Fact]
    public void FutureDatedRecords_AreReplacedBeforeAPeerReturnsOlderOnes()
    {
        _bench.Ticks(15 * Second);
        List<Record> older = [Current(RecordKind.Renewal), .. GetRenewable()];
        var session = _bench.OpenEstablished(20);
        _bench.SetClock(_bench.Now.UnixMs + 86_400 * (long)Second);
        _bench.Ticks(4 * Second);
        Assert.All(older, o => Assert.NotEqual(o.Id, _bench.Core.Records.Single(r => r.Key == o.Key).Id));
        _bench.SetClock(_bench.Now.UnixMs - 86_400 * (long)Second);
        foreach (var old in older)
        {
            _bench.Frame(session, CoreRig.Push(old));
            var current = _bench.Core.Records.Single(r => r.Key == old.Key);
            Assert.True(current.Seq > old.Seq);
            Assert.InRange(current.IssuedMs, old.IssuedMs, _bench.Now.UnixMs);
        }
        _bench.Ticks(20 * Second);
        AssertLists(Current(RecordKind.Renewal), GetRenewable());
        Assert.Equal(3, GetRenewable().Count);
    }

    [Fact]
    public void Renewals_TooLargeForOneRecord_SpanSeveralPages()
    {
        for (var model = 3; model < 1_500; model++) Hold(model, 0);
        _bench.Ticks((int)_renewMs + 2 * Second);
        var pages = _bench.Core.Records.Where(r => r.Kind == RecordKind.Renewal).ToList();
        Assert.Equal(2, pages.Count);
        Assert.Equal(
            GetRenewable().Select(r => r.Id.Prefix).Order(),
            pages.SelectMany(p => LeaseRenewalCodec.GetListedIds(p).ToArray()).Order());
        Assert.Equal(1_500, GetRenewable().Count);
    }

    [Fact]
    public void SurplusRenewalPages_FromPreviousRun_AreEmptied()
    {
        var now = _bench.Now.UnixMs;
        var page = TestRecords.CreateSigned(
            TestRecords.Alice, RecordKind.Renewal, LeaseRenewalCodec.GetSubject(3).ToArray(),
            LeaseRenewalCodec.Write([5]), 30_000, (ulong)now - 10, now - 10);
        _bench.Handle(new CoreInput.RecordsRestored([page.Bytes]));
        _bench.Ticks((int)_renewMs + 1 * Second);
        var last = _bench.Core.Records.Single(r => r.Key == LeaseRenewalCodec.GetKey(TestRecords.Alice.Id, 3));
        Assert.True(LeaseRenewalCodec.GetListedIds(last).IsEmpty);
    }
}
