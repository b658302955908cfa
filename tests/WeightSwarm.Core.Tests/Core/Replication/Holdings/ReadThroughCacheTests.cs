using System.Collections.Immutable;
using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

/// <summary>
/// Tests the reader cache in a complete core. The test acts as the host and as two peers, which hold three models of
/// four slices each. The target is two copies, and the donation is full unless a test frees space.
/// </summary>
public sealed class ReadThroughCacheTests
{
    private const long SliceBytes = 4 << 20;

    private static readonly CatalogueEntry _a = CreateEntry("a"), _b = CreateEntry("b"), _c = CreateEntry("c");
    private static readonly int[] _holders = [2, 3];

    private readonly Dictionary<int, SessionId> _peers = [];
    private readonly List<CoreOutput> _outputs = [];
    private CoreRig _bench = new();
    private ulong _sequence;

    public ReadThroughCacheTests() => Start();

    [Fact]
    public void SliceFetchedForAReader_IsNotAdvertised()
    {
        Read(_a, 0);
        Advance(5_000);

        Assert.Equal([0], GetCached(_a));
        Assert.Empty(_bench.Core.Held);
        Assert.DoesNotContain(
            _bench.Core.ListRecords(TestRecords.Alice.Id), r => r.Kind is RecordKind.Holding or RecordKind.Claim);
    }

    [Fact]
    public void HeldSlice_WhenRead_DoesNotBecomeEvictable()
    {
        Handle(new CoreInput.HeldSlicesReported(_a.ModelId, SliceSet.Create([0]), InPlace: false));

        Read(_a, 0);

        Assert.Equal([0], GetHeld(_a));
        Assert.Empty(FailForSpace(_b, 0).OfType<CoreOutput.PossessionChallengeRequest>());
    }

    [Fact]
    public void NextModel_EvictsTheLeastRecentlyReadSlice_AfterAProof_AndIsThenFetched()
    {
        Read(_a, 0);
        Read(_b, 0);
        Read(_a, 0);

        var challenges = FailForSpace(_c, 0);
        Assert.Empty(_outputs.OfType<CoreOutput.EvictSliceRequest>());
        var evictions = Answer(challenges, StorageChallengeOutcome.Proven).OfType<CoreOutput.EvictSliceRequest>();

        Assert.Equal([new CoreOutput.EvictSliceRequest(_b.ModelId, 0)], evictions);
        SetFreeBytes(SliceBytes);
        Assert.Contains(
            new CoreOutput.StartFetchRequest(_c.ModelId, 0), Handle(new CoreInput.EvictionEnded(_b.ModelId, 0)));
        Assert.Equal([0], GetCached(_a));
    }

    [Theory]
    [InlineData(StorageChallengeOutcome.Failed, 0)]
    [InlineData(StorageChallengeOutcome.NotHeld, 0)]
    [InlineData(StorageChallengeOutcome.Unknown, 0)]
    [InlineData(StorageChallengeOutcome.Offline, 0)]
    [InlineData(StorageChallengeOutcome.Proven, 1)]
    public void CachedSlice_NotProvenByARemainingHolder_IsKept(StorageChallengeOutcome outcome, long ticketMs)
    {
        Read(_a, 0);

        var after = Answer(FailForSpace(_b, 0), outcome, ticketMs);

        Assert.DoesNotContain(
            after, output => output is CoreOutput.EvictSliceRequest or CoreOutput.PossessionChallengeRequest);
        Assert.Equal([0], GetCached(_a));
        Assert.Equal(new CacheSpaceBreakdown(0, 0, SliceBytes),
            _bench.Core.GetCacheSpace(new SliceReadRequest(_b.ModelId, 0, 0)));
    }

    [Fact]
    public void Eviction_SkipsAnUnprovenSlice_AndIgnoresItsLateProof()
    {
        Read(_a, 0);
        Read(_b, 0);
        var first = FailForSpace(_c, 0);

        var second = Answer(first, StorageChallengeOutcome.Offline);
        Answer(first, StorageChallengeOutcome.Proven);
        Answer(second, StorageChallengeOutcome.Proven);

        Assert.Equal(
            [new CoreOutput.EvictSliceRequest(_b.ModelId, 0)], _outputs.OfType<CoreOutput.EvictSliceRequest>());
    }

    [Fact]
    public void SliceBeingRead_IsNotEvicted_EvenIfTheReadStartsDuringTheChallenge()
    {
        Read(_a, 0);
        var challenges = FailForSpace(_b, 0);
        Handle(new CoreInput.SliceReadStarted(new SliceReadRequest(_a.ModelId, 0, 1)));

        Assert.Empty(Answer(challenges, StorageChallengeOutcome.Proven).OfType<CoreOutput.EvictSliceRequest>());
        Assert.Empty(FailForSpace(_b, 0).OfType<CoreOutput.PossessionChallengeRequest>());
        Assert.Equal(new CacheSpaceBreakdown(0, SliceBytes, 0),
            _bench.Core.GetCacheSpace(new SliceReadRequest(_b.ModelId, 0, 0)));
    }

    [Fact]
    public void FetchWhoseReaderHasLeft_IsCancelledForTheNextReader()
    {
        Handle(new CoreInput.SliceReadStarted(new SliceReadRequest(_a.ModelId, 1, 1)));
        foreach (var slice in new[] { 0, 1 }) Handle(new CoreInput.FetchRequested(_a, slice));
        Handle(new CoreInput.CapacityChanged(0, 0, 1L << 30)
        {
            Reserved = ImmutableSortedDictionary<Hash256, SliceSet>.Empty.Add(_a.ModelId, SliceSet.All(3)),
        });

        Assert.Equal([new CoreOutput.StopFetchRequest(_a.ModelId, 0)],
            FailForSpace(_b, 0).OfType<CoreOutput.StopFetchRequest>());
    }

    [Fact]
    public void PinOrAdd_PromotesCachedSlicesImmediately_EvenDuringAChallenge()
    {
        Read(_a, 0);
        Read(_b, 0);
        var challenges = FailForSpace(_c, 0);

        Handle(new CoreInput.PinsChanged([_a.ModelId]));
        Handle(new CoreInput.ModelAdded(_b.ModelId));

        Assert.Empty(Answer(challenges, StorageChallengeOutcome.Proven).OfType<CoreOutput.EvictSliceRequest>());
        Assert.Equal([0], GetHeld(_a));
        Assert.Equal([0], GetHeld(_b));
        Assert.Empty(_bench.Core.Cached);
    }

    [Fact]
    public void SliceThatTheNetworkNeeds_IsNotEvicted_ButPromotedWithoutAFetch()
    {
        Read(_a, 0);
        var challenges = FailForSpace(_b, 0);
        PushHolding(2, _a, SliceSet.All(4).Without(0));

        Assert.Empty(Answer(challenges, StorageChallengeOutcome.Proven).OfType<CoreOutput.EvictSliceRequest>());
        Assert.Empty(Advance(3_000).OfType<CoreOutput.StartFetchRequest>());
        Assert.Contains(
            _bench.Core.View!.Find(_a.ModelId)!.Holders, h => h.Node == TestRecords.Alice.Id && h.Verified.Contains(0));
    }

    [Fact]
    public void CachedSlice_WhenItsHoldersVanish_BecomesAReplica()
    {
        Read(_a, 0);

        foreach (var session in _peers.Values) Handle(new CoreInput.SessionClosed(session));
        Advance(TimingProfile.Drill.LeaseTtlMs + TimingProfile.Drill.RecentMs);

        Assert.Equal([0], GetHeld(_a));
        Assert.Empty(FailForSpace(_b, 0).OfType<CoreOutput.PossessionChallengeRequest>());
    }

    [Fact]
    public void PlannedFetch_UsesTheSpaceOfTheCache_AndKeepsItsClaim()
    {
        Read(_a, 0);
        PushHolding(2, _b, SliceSet.All(4).Without(1));
        Assert.Contains(new CoreOutput.StartFetchRequest(_b.ModelId, 1), Advance(8_000));

        Answer(Handle(new CoreInput.FetchFailed(_b.ModelId, 1)), StorageChallengeOutcome.Proven);
        SetFreeBytes(SliceBytes);

        Assert.Contains(
            new CoreOutput.StartFetchRequest(_b.ModelId, 1), Handle(new CoreInput.EvictionEnded(_a.ModelId, 0)));
        Assert.Equal([1], _bench.Core.Fetching[_b.ModelId].Slices);
        Handle(new CoreInput.SliceVerified(_b.ModelId, 1));
        Assert.Equal([1], GetHeld(_b));
    }

    [Fact]
    public void PlannedFetch_IsCancelledAndNotRepeated_IfTheCacheCannotBeProved()
    {
        Read(_a, 0);
        PushHolding(2, _b, SliceSet.All(4).Without(1));
        Advance(8_000);

        Answer(Handle(new CoreInput.FetchFailed(_b.ModelId, 1)), StorageChallengeOutcome.Failed);

        Assert.Empty(_bench.Core.Fetching);
        Assert.Empty(Advance(12_000).OfType<CoreOutput.StartFetchRequest>());
    }

    [Theory]
    [InlineData(StorageChallengeOutcome.Proven)]
    [InlineData(StorageChallengeOutcome.Offline)]
    public void SmallerQuota_EvictsTheCacheFirst_OrHandsItOverIfUnproven(StorageChallengeOutcome outcome)
    {
        Handle(new CoreInput.HeldSlicesReported(_b.ModelId, SliceSet.Create([0]), InPlace: false));
        Read(_a, 0);
        var from = new[] { _a, _b }.ToImmutableSortedDictionary(entry => entry.ModelId, _ => SliceSet.Create([0]));

        var challenges = Handle(new CoreInput.FreeUpSpaceRequestsChanged(
            [new FreeUpSpaceRequest("/donation", ReleaseReason.Shrink, SliceBytes, DeadlineUnixMs: null, from)]));
        Advance(1_500);
        Assert.Empty(_bench.Core.Releases);
        Answer(challenges, outcome);
        Advance(1_500);

        var isEvicted = outcome == StorageChallengeOutcome.Proven;
        Assert.Equal(isEvicted, _outputs.Contains(new CoreOutput.EvictSliceRequest(_a.ModelId, 0)));
        Assert.Equal(isEvicted ? [] : [0], GetHeld(_a));
        Assert.Equal(isEvicted ? 0 : 1, _bench.Core.Releases.Length);
    }

    [Fact]
    public void CachedSlice_AfterRepairOrDiskAbsence_StaysCached()
    {
        Read(_a, 0);

        Handle(new CoreInput.SliceLost(_a.ModelId, 0));
        Assert.Empty(GetCached(_a));
        Handle(new CoreInput.SliceVerified(_a.ModelId, 0));
        Handle(new CoreInput.UnavailableSlicesChanged(_a.ModelId, SliceSet.Create([0])));
        Assert.Empty(FailForSpace(_b, 0).OfType<CoreOutput.PossessionChallengeRequest>());
        Handle(new CoreInput.HeldSlicesReported(_a.ModelId, SliceSet.Create([0]), InPlace: false));

        Assert.Equal([0], GetCached(_a));
        Assert.Empty(_bench.Core.Held);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void DroppedModel_IsCachedAgainOnReturn_OnlyIfDroppedByAFault(bool isFault)
    {
        Read(_a, 0);

        Handle(new CoreInput.ModelNoLongerServed(_a.ModelId) { IsFault = isFault });
        Assert.Empty(_bench.Core.Cached);
        Handle(new CoreInput.HeldSlicesReported(_a.ModelId, SliceSet.Create([0]), InPlace: false));

        Assert.Equal(isFault ? [0] : [], GetCached(_a));
        Assert.Equal(isFault ? [] : [0], GetHeld(_a));
    }

    [Fact]
    public void Download_EvictsOnlyFromItsDonation_AndOnlyIfThatFreesEnough()
    {
        Read(_a, 0);
        Read(_b, 0);
        var from = ImmutableSortedDictionary<Hash256, SliceSet>.Empty.Add(_b.ModelId, SliceSet.Create([0]));

        Assert.Empty(Handle(new CoreInput.EvictionRequested(SliceBytes + 1, from)));
        Answer(Handle(new CoreInput.EvictionRequested(SliceBytes, from)), StorageChallengeOutcome.Proven);

        Assert.Equal(
            [new CoreOutput.EvictSliceRequest(_b.ModelId, 0)], _outputs.OfType<CoreOutput.EvictSliceRequest>());
    }

    [Fact]
    public void Restart_KeepsCachedSlicesAndTheirReadOrder_ButNoProofs()
    {
        Read(_a, 0);
        Read(_b, 0);
        Read(_a, 0);
        var before = FailForSpace(_c, 0);
        var saved =
            _outputs.OfType<CoreOutput.SaveCacheLruOrderRequest>()
                .GroupBy(save => save.Marks.Model, save => save.Marks);

        _bench = new CoreRig();
        Handle(new CoreInput.CacheRestored([.. saved.Select(marks => marks.Last())]));
        foreach (var entry in new[] { _a, _b })
            Handle(new CoreInput.HeldSlicesReported(entry.ModelId, SliceSet.Create([0, 1]), InPlace: false));
        Start();

        Assert.Equal([0], GetCached(_a));
        Assert.Equal([1], GetHeld(_a));
        Assert.Empty(Answer(before, StorageChallengeOutcome.Proven).OfType<CoreOutput.EvictSliceRequest>());
        Answer(FailForSpace(_c, 0), StorageChallengeOutcome.Proven);
        Assert.Equal(
            [new CoreOutput.EvictSliceRequest(_b.ModelId, 0)], _outputs.OfType<CoreOutput.EvictSliceRequest>());
    }

    private static CatalogueEntry CreateEntry(string name) => TestRecords.EntryValue($"org/{name}") with
    {
        ModelId = Hash256.Compute(System.Text.Encoding.UTF8.GetBytes(name)),
    };

    private void Start()
    {
        Handle(new CoreInput.StartupLoadCompleted());
        SetFreeBytes(0);
        foreach (var entry in new[] { _a, _b, _c })
            Handle(new CoreInput.RecordPublishRequested(TestRecords.CreateSigned(
                TestRecords.Founder, RecordKind.Entry, entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(entry),
                400 * TestRecords.Day)));
        foreach (var peer in _holders)
        {
            _peers[peer] = _bench.OpenLink(peer);
            _bench.Frame(_peers[peer], CoreRig.Push(_bench.NodeRecord(peer, 1, CoreRig.GetPeerAddress(peer))));
            foreach (var entry in new[] { _a, _b, _c }) PushHolding(peer, entry, SliceSet.All(4));
        }
        Advance(TimingProfile.Drill.StartupQuietMs + 200);
    }

    private void PushHolding(int peer, CatalogueEntry entry, SliceSet slices) =>
        _bench.Frame(_peers[peer], CoreRig.Push(RecordEnvelopeCodec.Write(
            new SimKey(7, peer), TestRecords.Network, RecordKind.Holding, entry.ModelId.ToArray(),
            new V1.Holding { Verified = ByteString.CopyFrom(slices.ToBitmap()) }, ++_sequence, _bench.Now.UnixMs,
            30_000)));

    private IReadOnlyList<CoreOutput> Handle(CoreInput input)
    {
        var outputs = _bench.Handle(input);
        _outputs.AddRange(outputs);
        return outputs;
    }

    /// <summary>Advances time while the connected peers answer every ping.</summary>
    private List<CoreOutput> Advance(long ms)
    {
        List<CoreOutput> all = [];
        for (var passed = 0L; passed < ms; passed += 100)
        {
            var outputs = _bench.Ticks(100);
            all.AddRange(outputs);
            foreach (var send in outputs.OfType<CoreOutput.SendFrameRequest>().Where(s => s.Frame.Ping is not null))
                all.AddRange(_bench.Frame(send.Session, new V1.Frame
                {
                    Pong = new V1.Pong { Nonce = send.Frame.Ping.Nonce, UnixMs = (ulong)_bench.Now.UnixMs },
                }));
        }
        _outputs.AddRange(all);
        return all;
    }

    private void SetFreeBytes(long bytes) => Handle(new CoreInput.CapacityChanged(bytes, bytes, 1L << 30));

    /// <summary>Reads a slice to its end, fetching it if it is missing.</summary>
    private void Read(CatalogueEntry entry, int slice)
    {
        var read = new SliceReadRequest(entry.ModelId, slice, slice);
        Handle(new CoreInput.SliceReadStarted(read));
        Handle(new CoreInput.FetchRequested(entry, slice));
        Handle(new CoreInput.SliceVerified(entry.ModelId, slice));
        Handle(new CoreInput.SliceReadEnded(read));
    }

    /// <summary>Starts a read whose fetch finds no space, and returns the outputs of that failure.</summary>
    private IReadOnlyList<CoreOutput> FailForSpace(CatalogueEntry entry, int slice)
    {
        Handle(new CoreInput.SliceReadStarted(new SliceReadRequest(entry.ModelId, slice, slice)));
        Handle(new CoreInput.FetchRequested(entry, slice));
        return Handle(new CoreInput.FetchFailed(entry.ModelId, slice));
    }

    private List<CoreOutput> Answer(IEnumerable<CoreOutput> outputs, StorageChallengeOutcome outcome, long ticketMs = 0)
    {
        var requests = outputs.OfType<CoreOutput.PossessionChallengeRequest>().ToList();
        Assert.NotEmpty(requests);
        return [.. requests.SelectMany(
            r => Handle(
                new CoreInput.PossessionChallengeEnded(r.Holder, r.Model, r.Slice, r.Nonce, outcome, ticketMs)))];
    }

    private int[] GetCached(CatalogueEntry entry) =>
        [.. _bench.Core.Cached.GetValueOrDefault(entry.ModelId, SliceSet.Empty).Slices];

    private int[] GetHeld(CatalogueEntry entry) =>
        [.. _bench.Core.Held.GetValueOrDefault(entry.ModelId, SliceSet.Empty).Slices];
}
