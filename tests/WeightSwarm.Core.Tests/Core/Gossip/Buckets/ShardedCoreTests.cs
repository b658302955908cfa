using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Reconciliation;
using WeightSwarm.Tests.Core.Protocol.Records;
using static WeightSwarm.Tests.Core.Gossip.CoreRig;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Gossip.Buckets;

public sealed class ShardedCoreTests
{
    private const int Bits = 3;
    private readonly CoreRig _bench = new(buckets: new BucketRules(4, 3, Bits));

    private static int AssignedBucket => CatalogueBucket.GetAssigned(TestRecords.Alice.Id, Bits);

    private static int OtherBucket => (AssignedBucket + 1) % 8;

    private static Hash256 FindModelInBucket(int bucket) =>
        Enumerable.Range(0, 200).Select(n => Hash256.Compute([(byte)n])).First(
        m => CatalogueBucket.Compute(m, Bits) == bucket);

    private static Record CreateHolding(int bucket, int key, ulong seq = 1) => TestRecords.CreateSigned(
        new SimKey(7, key), RecordKind.Holding, FindModelInBucket(bucket).ToArray(),
        new V1.Holding { Verified = Google.Protobuf.ByteString.CopyFrom(1) }, 60_000, seq, TestRecords.Now.UnixMs);

    private Record CreateMemberRecord(int key, ulong seq, params uint[] buckets)
    {
        var body = new V1.Node { FreeBytes = seq };
        body.Buckets.AddRange(buckets);
        return RecordEnvelopeCodec.Write(
            new SimKey(7, key), TestRecords.Network, RecordKind.Node, [], body, seq, _bench.Now.UnixMs, 30_000);
    }

    private Record[] CreateSixMembers(ulong seq = 1) =>
        [.. Enumerable.Range(20, 6).Select(key => _bench.NodeRecord(key, seq))];

    /// <summary>Announces six members and ticks once, which makes the core bucket.</summary>
    private List<CoreOutput> Shard(SessionId session)
    {
        _bench.Frame(session, Push(CreateSixMembers()));
        return _bench.Ticks(100);
    }

    private bool Has(Record record) => _bench.Core.Records.Any(r => r.Id == record.Id);

    private static V1.Reconcile CreateOpening(uint scope, RecordReconciliationIndex index)
    {
        var opening = new RecordSetReconciler(index).Start(9, new byte[16]);
        opening.Scope = scope;
        return opening;
    }

    [Fact]
    public void Shard_AboveThreshold_ForgetsOtherBucketsAndAnnouncesItsOwn()
    {
        var session = _bench.OpenLink(2);
        var (kept, dropped) = (CreateHolding(AssignedBucket, 9), CreateHolding(OtherBucket, 9));
        _bench.Frame(session, Push(kept, dropped));
        Assert.Null(_bench.Core.Buckets);
        var outputs = Shard(session);
        Assert.Equal([AssignedBucket], _bench.Core.Buckets!);
        Assert.True(Has(kept) && !Has(dropped));
        Assert.Equal([dropped.Id], outputs.OfType<CoreOutput.DeleteRecordRequest>().Select(f => f.Record.Id));
        _bench.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo([], "", "", false, "1", 0)));
        var own = _bench.Ticks(500).OfType<CoreOutput.SaveRecordRequest>().Select(p => p.Record)
            .Last(r => r.Kind == RecordKind.Node && r.Author == _bench.Core.Self);
        Assert.Equal([(uint)AssignedBucket], RecordBodyCodec.ReadNode(own).Buckets);
    }

    [Fact]
    public void ExplainUntracked_ReportsOtherTrackers_OrRecentSubscription()
    {
        var session = _bench.OpenLink(2);
        Assert.Null(_bench.Core.ExplainUntracked(FindModelInBucket(OtherBucket)));
        Shard(session);
        _bench.Frame(session,
            Push(CreateMemberRecord(20, 2, (uint)OtherBucket), CreateMemberRecord(21, 2, (uint)AssignedBucket)));
        Assert.Contains(
            $"catalogue shard {OtherBucket}, which 5 nodes track",
            _bench.Core.ExplainUntracked(FindModelInBucket(OtherBucket)), StringComparison.Ordinal);
        // The node sharded too soon after startup to know all of its assigned bucket.
        Assert.Contains("only just started", _bench.Core.ExplainUntracked(FindModelInBucket(AssignedBucket)),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Push_UnsubscribedBucket_IsDroppedWithoutPenalty()
    {
        var (session, other) = (_bench.OpenLink(2), _bench.OpenLink(3));
        Shard(session);
        var record = CreateHolding(OtherBucket, 9);
        Assert.Empty(_bench.Frame(session, Push(record)).OfType<CoreOutput.SendFrameRequest>());
        Assert.False(Has(record));
        Assert.Empty(_bench.Core.Violations);
        var mine = CreateHolding(AssignedBucket, 9);
        Assert.NotEmpty(GetFramesTo(_bench.Frame(session, Push(mine)), other));
        Assert.True(Has(mine));
    }

    [Fact]
    public void Push_OwnRecord_IsKeptInAnyBucket()
    {
        var session = _bench.OpenLink(2);
        Shard(session);
        var own = TestRecords.CreateSigned(
            TestRecords.Alice, RecordKind.Holding, FindModelInBucket(OtherBucket).ToArray(), new V1.Holding());
        _bench.Frame(session, Push(own));
        Assert.True(Has(own));
    }

    [Fact]
    public void Push_IsForwardedOnlyToSubscribers()
    {
        var (from, subscriber, nonSubscriber, all) =
            (_bench.OpenLink(2), _bench.OpenLink(3), _bench.OpenLink(4), _bench.OpenLink(5));
        _bench.Frame(from, Push(CreateMemberRecord(3, 1, (uint)OtherBucket),
            CreateMemberRecord(4, 1, (uint)AssignedBucket), CreateMemberRecord(5, 1)));
        // This node subscribes to all buckets, but still respects its peers' subscriptions.
        Assert.Null(_bench.Core.Buckets);
        var record = CreateHolding(OtherBucket, 9);
        var outputs = _bench.Frame(from, Push(record));
        Assert.NotEmpty(GetFramesTo(outputs, subscriber));
        Assert.NotEmpty(GetFramesTo(outputs, all));
        Assert.Empty(GetFramesTo(outputs, nonSubscriber));
        Assert.NotEmpty(GetFramesTo(_bench.Frame(from, Push(_bench.NodeRecord(9))), nonSubscriber));
    }

    [Fact]
    public void SlicesHeld_InOtherBucket_SubscribesToIt()
    {
        var session = _bench.OpenLink(2);
        Shard(session);
        _bench.Handle(
            new CoreInput.HeldSlicesReported(FindModelInBucket(OtherBucket), SliceSet.Create([0]), InPlace: true));
        _bench.Ticks(100);
        Assert.Equal(new[] { AssignedBucket, OtherBucket }.Order(), _bench.Core.Buckets!);
        var record = CreateHolding(OtherBucket, 9);
        _bench.Frame(session, Push(record));
        Assert.True(Has(record));
    }

    [Fact]
    public void ModelsWanted_SubscribesWhileWanted_PlusGracePeriod()
    {
        var session = _bench.OpenLink(2);
        Shard(session);
        _bench.Handle(new CoreInput.WantedModelsChanged([FindModelInBucket(OtherBucket)]));
        _bench.Ticks(100);
        Assert.Contains(OtherBucket, _bench.Core.Buckets!);
        _bench.Handle(new CoreInput.WantedModelsChanged([]));
        for (ulong seq = 2; seq < 7; seq++)
        {
            // Renew the members' leases and keep the stream alive.
            _bench.Frame(_bench.OpenLink((int)seq), Push(CreateSixMembers(seq)));
            _bench.Ticks(10_000);
        }
        Assert.Contains(OtherBucket, _bench.Core.Buckets!);
        _bench.Frame(_bench.OpenLink(9), Push(CreateSixMembers(9)));
        _bench.Ticks(12_000);
        Assert.Equal([AssignedBucket], _bench.Core.Buckets!);
    }

    [Fact]
    public void Reconcile_UnscopedWithShardedNode_IsRestartedByScope()
    {
        var session = _bench.OpenLink(2);
        Shard(session);
        _bench.Ticks(2_000);
        var answer = GetFramesTo(
            _bench.Frame(session, new V1.Frame { Reconcile = CreateOpening(0, new RecordReconciliationIndex()) }),
            session)
            .Single(f => f.Reconcile is not null).Reconcile;
        Assert.Equal((true, 0, 0u), (answer.Answer, answer.Ranges.Count, answer.Scope));
        Assert.Contains(
            GetFramesTo(_bench.Ticks(1_500), session),
            f => f.Reconcile is { Answer: false, Scope: 1, Ranges.Count: > 0 });
    }

    [Fact]
    public void Reconcile_OneBucket_ExchangesOnlyThatBucket()
    {
        var session = _bench.OpenLink(2);
        Shard(session);
        var mine = CreateHolding(AssignedBucket, 9);
        _bench.Frame(session, Push(mine));
        var frames = ReconcileBucket(session, AssignedBucket);
        Assert.Equal(mine.Bytes.ToArray(), Assert.Single(
            frames.SelectMany(f => f.Push?.Envelopes ?? [])).ToByteArray());
        Assert.Equal(3 * Hash256.Size, Assert.Single(frames, f => f.Want is not null).Want.Ids.Length);
        Assert.Equal((uint)AssignedBucket + 2, Assert.Single(frames, f => f.Reconcile is not null).Reconcile.Scope);
        var others = ReconcileBucket(session, OtherBucket);
        Assert.Equal((0, true), (Assert.Single(others).Reconcile.Ranges.Count, others[0].Reconcile.Answer));
    }

    /// <summary>Reconciles a bucket with a peer that has three records in it.</summary>
    private List<V1.Frame> ReconcileBucket(SessionId session, int bucket)
    {
        var index = Items.CreateIndex(Items.CreateMany(new SplitMix64(1), 3));
        return GetFramesTo(
            _bench.Frame(session, new V1.Frame { Reconcile = CreateOpening((uint)bucket + 2, index) }), session);
    }

    [Theory]
    [InlineData(1u)]
    [InlineData(2u)]
    public void Reconcile_ByScopeBelowThreshold_ReturnsRecordsInScope(uint scope)
    {
        var session = _bench.OpenLink(2);
        Record[] records = [_bench.NodeRecord(9), CreateHolding(0, 9), CreateHolding(1, 9)];
        _bench.Frame(session, Push(records));
        var all = _bench.Core.Records.Where(r => CatalogueBucket.Compute(r, Bits) == (int)scope - 2).ToList();
        var frames = GetFramesTo(
            _bench.Frame(session, new V1.Frame { Reconcile = CreateOpening(scope, new RecordReconciliationIndex()) }),
            session);
        Assert.Equal(all.Select(r => r.Id).Order(), frames.SelectMany(f => f.Push?.Envelopes ?? [])
            .Select(e => RecordEnvelopeCodec.Read(e.Memory, TestRecords.Network)!.Id).Order());
        // A second reconciliation reflects the changes since the first.
        var later = CreateHolding(0, 10);
        _bench.Frame(session, Push(later));
        var again = GetFramesTo(
            _bench.Frame(session, new V1.Frame { Reconcile = CreateOpening(scope, new RecordReconciliationIndex()) }),
            session);
        Assert.Equal(all.Count + (scope == 2 ? 1 : 0), again.Sum(f => f.Push?.Envelopes.Count ?? 0));
    }

    [Fact]
    public void Reconcile_InvalidScope_IsViolation()
    {
        var session = _bench.OpenLink(2);
        var outputs = _bench.Frame(
            session, new V1.Frame { Reconcile = CreateOpening(1026, new RecordReconciliationIndex()) });
        Assert.NotNull(GetCloseReason(outputs, session));
        Assert.Equal(1, _bench.Core.Violations[ProtocolViolation.Malformed]);
    }

    [Theory]
    [InlineData(true, new uint[] { 0, 5, 1023 })]
    [InlineData(false, new uint[] { 1024 })]
    [InlineData(false, new uint[] { 5, 5 })]
    [InlineData(false, new uint[] { 6, 5 })]
    public void NodeRecord_Buckets_MustAscendAndBeInRange(bool valid, uint[] buckets) =>
        Assert.Equal(valid, RecordBodyCodec.IsWellFormed(CreateMemberRecord(9, 1, buckets)));

    [Fact]
    public void NodeRecord_With65Buckets_IsMalformed()
    {
        Assert.True(
            RecordBodyCodec.IsWellFormed(CreateMemberRecord(9, 1, [.. Enumerable.Range(0, 64).Select(b => (uint)b)])));
        Assert.False(
            RecordBodyCodec.IsWellFormed(CreateMemberRecord(9, 1, [.. Enumerable.Range(0, 65).Select(b => (uint)b)])));
    }

    [Fact]
    public void Unshard_BelowThreshold_SubscribesToAllBuckets()
    {
        var session = _bench.OpenLink(2);
        Shard(session);
        Assert.NotNull(_bench.Core.Buckets);
        // The members' leases expire.
        _bench.Wait(40_000);
        var outputs = _bench.Ticks(200);
        Assert.Null(_bench.Core.Buckets);
        Assert.Equal(6, outputs.OfType<CoreOutput.DeleteRecordRequest>().Count());
        var record = CreateHolding(OtherBucket, 9);
        _bench.Frame(_bench.OpenLink(3), Push(record));
        Assert.True(Has(record));
    }
}
