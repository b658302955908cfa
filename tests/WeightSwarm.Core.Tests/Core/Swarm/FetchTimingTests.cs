using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Swarm;

/// <summary>
/// How soon a complete core starts fetches with the real timings, in virtual time. The test acts as the host and as the
/// one peer, which holds the model.
/// </summary>
public sealed class FetchTimingTests
{
    private const long Second = 1_000, GiB = 1L << 30;

    private static readonly TimingProfile _timings = TimingProfile.Real;

    private readonly CoreRig _bench = new(drill: false);
    private readonly List<CoreOutput.StartFetchRequest> _running = [];
    private readonly SessionId _peer;
    private CatalogueEntry _entry = SwarmFixture.Model(0, slices: 1);
    private SliceSet _prefetching = SliceSet.Empty;
    private bool _answersReconciliation = true;

    public FetchTimingTests()
    {
        _bench.Publish(
            ReplicationPolicy.Default with { Timings = _timings, Domains = FailureDomainRule.Node, Copies = 2 });
        _bench.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo([], "", "", false, "1", 1)));
        _bench.Handle(new CoreInput.CapacityChanged(90 * GiB, 90 * GiB, 90 * GiB));
        _peer = _bench.OpenLink(2);
        Push(TestRecords.NodeRecord(TestRecords.Bob, 1, _bench.Now.UnixMs));
    }

    [Fact]
    public void Startup_OnceReconciled_FetchesWithinSeconds()
    {
        StartWithModel(slices: 1);

        Assert.Single(_running);
    }

    [Fact]
    public void NewModel_IsFetchedWhenItsHoldingArrives_ButPassesKeepTheirGap()
    {
        _bench.Handle(new CoreInput.StartupLoadCompleted());
        Advance(12 * Second);
        PushEntry(slices: 1);
        Answer(_bench.Handle(new CoreInput.Tick()));
        Assert.Equal(_bench.Now.MonotonicMs + _timings.GraftMs, _bench.Core.NextExtraPassMs);

        PushHolding();
        Assert.True(_bench.Core.NextExtraPassMs <= _bench.Now.MonotonicMs);
        Answer(_bench.Handle(new CoreInput.Tick()));

        var fetch = Assert.Single(_running);
        Assert.Equal(long.MaxValue, _bench.Core.NextExtraPassMs);
        _bench.Handle(new CoreInput.SliceVerified(fetch.Model, fetch.Slice));
        Assert.Equal(_bench.Now.MonotonicMs + Second, _bench.Core.NextExtraPassMs);
    }

    [Fact]
    public void Prefetches_StartWithTheFirstFetch_AndEndWhenTheNodeDrains()
    {
        StartWithModel(slices: 3, GiB);
        Assert.Equal(SliceSet.All(3).Without(Assert.Single(_running).Slice), _prefetching);

        _bench.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo([], "", "", true, "1", 1)));
        Advance(2 * _timings.PlanMs);

        Assert.True(_prefetching.IsEmpty);
    }

    [Fact]
    public void Drain_IsAnnouncedAtOnce()
    {
        StartWithModel(slices: 1);

        _bench.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo([], "", "", true, "1", 1)));
        Advance(2 * Second);

        Assert.True(_bench.Core.Nodes[_bench.Core.Self].Draining);
    }

    [Fact]
    public void Startup_WithoutReconciliation_WaitsForTheQuietPeriod()
    {
        _answersReconciliation = false;
        StartWithModel(slices: 1);
        Advance(_timings.StartupQuietMs - 20 * Second);
        Assert.Empty(_running);

        Advance(20 * Second);
        Assert.Single(_running);
    }

    [Fact]
    public void Startup_WhileOldRecordsArrive_Waits()
    {
        _bench.Handle(new CoreInput.StartupLoadCompleted());
        PushEntry(slices: 1);
        PushHolding();
        for (var key = 10; key < 30; key++)
        {
            Push(TestRecords.NodeRecord(new SimKey(7, key), 1, TestRecords.Now.UnixMs - Second));
            Advance(Second);
        }
        Assert.Empty(_running);

        Advance(15 * Second);
        Assert.Single(_running);
    }

    [Fact]
    public void Startup_WaitsForTheFolderSearch()
    {
        _bench.Handle(new CoreInput.ReplicaSearchStateChanged(IsPending: true));
        StartWithModel(slices: 1);
        Assert.Empty(_running);
        Assert.True(_bench.Core.AwaitsFolderSearch);

        _bench.Handle(new CoreInput.ReplicaSearchStateChanged(IsPending: false));
        Advance(10 * Second);
        Assert.Single(_running);
    }

    [Fact]
    public void Startup_OnceReconciled_StillReleasesNothing()
    {
        StartWithModel(slices: 1);
        FinishFetches();
        _bench.Handle(new CoreInput.RecordPublishRequested(
            TestRecords.Charter(TestRecords.Founder, seq: 2, _bench.Core.Charter!.Policy with { Copies = 1 })));
        _bench.Handle(new CoreInput.FreeUpSpaceRequestsChanged([new FreeUpSpaceRequest(
            "/donation", ReleaseReason.Drain, long.MaxValue, null, _bench.Core.Held)]));
        Advance(2 * _timings.PlanMs);

        Assert.Contains("just started", Assert.Single(_bench.Core.Releases).StatusText, StringComparison.Ordinal);
    }

    [Fact]
    public void OwnersDeadline_DoesNotWaitForTheRegularPass()
    {
        StartWithModel(slices: 1);
        FinishFetches();
        _bench.Handle(new CoreInput.FreeUpSpaceRequestsChanged([new FreeUpSpaceRequest(
            "/donation", ReleaseReason.Drain, long.MaxValue, _bench.Now.UnixMs + 10 * Second, _bench.Core.Held)]));
        Advance(8 * Second);
        Assert.Contains(_bench.Core.Held.Values, slices => !slices.IsEmpty);

        Advance(8 * Second);

        Assert.DoesNotContain(_bench.Core.Held.Values, slices => !slices.IsEmpty);
    }

    [Fact]
    public void NewModel_WhoseHoldingArrivesAfterItsEntry_IsFetchedWithinSeconds()
    {
        _bench.Handle(new CoreInput.StartupLoadCompleted());
        Advance(10 * Second);
        PushEntry(slices: 1);
        Advance(2 * Second);
        PushHolding();
        Advance(10 * Second);

        Assert.Single(_running);
    }

    [Fact]
    public void NewModel_WithOnlyAnOrigin_IsFetchedWhenThatIsReportedAsUsable()
    {
        _bench.Handle(new CoreInput.StartupLoadCompleted());
        Advance(10 * Second);
        PushEntry(slices: 1);
        Advance(2 * Second);
        _bench.Handle(new CoreInput.UsableOriginsChanged([_entry.ModelId]));
        Advance(Second);

        Assert.Single(_running);
    }

    [Fact]
    public void FetchEnds_NextOnesStartOnTheNextTick_AndTheLastIsAnnouncedImmediately()
    {
        StartWithModel(slices: 40);
        for (var round = 0; round < 3; round++) FinishFetches();

        var own = _bench.Core.View!.Models[0].Holders.Single(holder => holder.Node == _bench.Core.Self);
        Assert.Equal(40, own.Verified.Count);
    }

    [Fact]
    public void CompleteCopy_IsAnnouncedWithoutWaitingForATick()
    {
        StartWithModel(slices: 2);
        foreach (var fetch in _running) _bench.Handle(new CoreInput.SliceVerified(fetch.Model, fetch.Slice));

        var holding = _bench.Core.FindRecord(
            RecordKey.Create(_bench.Core.Self, RecordKind.Holding, _entry.ModelId.ToArray()));
        Assert.Equal(SliceSet.All(2).ToBitmap(), RecordBodyCodec.ReadHolding(holding!).Verified.ToByteArray());
    }

    [Fact]
    public void FetchFails_RetryWaitsForTheRegularPass()
    {
        StartWithModel(slices: 1);
        _bench.Handle(new CoreInput.FetchFailed(_entry.ModelId, 0));
        _running.Clear();
        Advance(_timings.PlanMs / 2);

        Assert.Empty(_running);
    }

    [Theory]
    [InlineData(10, 3, 6)]
    [InlineData(600, 1, 1)]
    public void Claims_CoverAPlanningIntervalAtTheMeasuredRate(int firstSliceSeconds, int least, int most)
    {
        StartWithModel(slices: 20, sliceBytes: GiB);
        Assert.Single(_running);
        Advance(firstSliceSeconds * Second);
        FinishFetches();

        Assert.InRange(_running.Count, least, most);
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(40, false)]
    public void FastLine_GetsFurtherSlices_BeforeTheFirstIsComplete(int halfSliceSeconds, bool isFast)
    {
        StartWithModel(slices: 20, sliceBytes: GiB);
        Advance(halfSliceSeconds * Second);
        _bench.Handle(new CoreInput.SliceFetchProgressed(
            _entry.ModelId, Assert.Single(_running).Slice, 50, SliceProgressMap.Empty));
        Advance(2 * Second);

        Assert.Equal(isFast, _running.Count > 1);
    }

    [Fact]
    public void Claims_StayWithinTheRateLimitOfPeers()
    {
        StartWithModel(slices: 4096);
        for (var round = 0; round < 100; round++) FinishFetches();

        Assert.InRange(_bench.Core.Held[_entry.ModelId].Count, 1024, 2200);
    }

    [Fact]
    public void SliceFoundOnDisk_IsPublishedImmediately_AfterAnEmptyHolding()
    {
        _bench.Handle(new CoreInput.StartupLoadCompleted());
        PushEntry(slices: 1);
        _bench.Handle(new CoreInput.HeldSlicesReported(_entry.ModelId, SliceSet.Empty, InPlace: false));
        Advance(2 * Second);

        _bench.Handle(new CoreInput.SliceVerified(_entry.ModelId, 0));
        Advance(2 * Second);

        var holding = _bench.Core.FindRecord(
            RecordKey.Create(_bench.Core.Self, RecordKind.Holding, _entry.ModelId.ToArray()));
        Assert.Equal(SliceSet.All(1).ToBitmap(), RecordBodyCodec.ReadHolding(holding!).Verified.ToByteArray());
    }

    [Fact]
    public void NodeRecord_PublishesDonationChangesImmediately_UpToABurstLimit()
    {
        List<ulong> published = [];
        Advance(Second);
        for (var size = 1L; size <= 10; size++)
        {
            _bench.Handle(new CoreInput.CapacityChanged(size, size, size));
            Advance(Second);
            published.Add(_bench.Core.Nodes[_bench.Core.Self].DonatedBytes);
        }
        Assert.Equal([1, 2, 3], published.Distinct());

        Advance(_timings.HoldingGapMs);
        Assert.Equal(10ul, _bench.Core.Nodes[_bench.Core.Self].DonatedBytes);
    }

    [Theory]
    [InlineData(100, 100, 10, 1, 1)]
    [InlineData(20_000, 20_000, 10, 2, 10)]
    [InlineData(50_000, 50_000, 10_000, 60, 60)]
    public void GapBetweenPasses_GrowsWithTheirCost(int slices, int deficits, int nodes, int leastS, int mostS) =>
        Assert.InRange(
            PlannerCpuThrottle.GetMinGapMs(
                new SwarmFixture().WithCopies(3, timings: _timings).Nodes(1, nodes).SeenBy(1), slices, deficits),
            leastS * Second, mostS * Second);

    private void StartWithModel(int slices, long sliceBytes = 1 << 20)
    {
        _bench.Handle(new CoreInput.StartupLoadCompleted());
        PushEntry(slices, sliceBytes);
        PushHolding();
        Advance(12 * Second);
    }

    private void PushEntry(int slices, long sliceBytes = 1 << 20)
    {
        var pieces = (int)(sliceBytes >> 20);
        _entry = TestRecords.EntryValue("org/model") with
        {
            Pieces = slices * pieces,
            PiecesPerSlice = pieces,
            Bytes = slices * sliceBytes,
            SliceLeaves = [.. Enumerable.Repeat(64 * pieces, slices)],
        };
        Push(TestRecords.CreateSigned(
            TestRecords.Founder, RecordKind.Entry, _entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(_entry),
            400 * TestRecords.Day, issuedMs: _bench.Now.UnixMs));
    }

    private void PushHolding() => Push(TestRecords.CreateSigned(
        TestRecords.Bob, RecordKind.Holding, _entry.ModelId.ToArray(),
        new V1.Holding { Verified = ByteString.CopyFrom(SliceSet.All(_entry.Slices).ToBitmap()) },
        issuedMs: _bench.Now.UnixMs));

    private void Push(WeightSwarm.Core.Protocol.Records.Record record) =>
        Answer(_bench.Frame(_peer, CoreRig.Push(record)));

    /// <summary>Completes the running fetches, and lets one tick pass.</summary>
    private void FinishFetches()
    {
        foreach (var fetch in _running) _bench.Handle(new CoreInput.SliceVerified(fetch.Model, fetch.Slice));
        _running.Clear();
        Advance(_timings.TickMs);
    }

    /// <summary>Advances time, and ticks only when the core asks for it, as the daemon does.</summary>
    private void Advance(long ms)
    {
        for (var passed = 0L; passed < ms; passed += _timings.TickMs)
        {
            _bench.Wait(_timings.TickMs);
            if (_bench.Core.NextWakeMs <= _bench.Now.MonotonicMs) Answer(_bench.Handle(new CoreInput.Tick()));
        }
    }

    private void Answer(IReadOnlyList<CoreOutput> outputs)
    {
        _running.AddRange(outputs.OfType<CoreOutput.StartFetchRequest>());
        _prefetching = outputs.OfType<CoreOutput.PrefetchRequest>().LastOrDefault()?.Slices ?? _prefetching;
        foreach (var frame in CoreRig.GetFramesTo(outputs, _peer))
        {
            if (frame.Ping is { } ping)
                Answer(_bench.Frame(_peer, new V1.Frame
                {
                    Pong = new V1.Pong { Nonce = ping.Nonce, UnixMs = (ulong)_bench.Now.UnixMs },
                }));
            if (frame.Reconcile is { Answer: false } opening && _answersReconciliation)
                Answer(_bench.Frame(_peer, new V1.Frame
                {
                    Reconcile = new V1.Reconcile { Session = opening.Session, Answer = true },
                }));
        }
    }
}
