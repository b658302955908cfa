using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Protocol.Records;

public sealed class GossipRecordSetTests
{
    private readonly GossipRecordSet _set = new(Network, Alice);

    [Fact]
    public void Offer_ANewRecord_KeepsIt()
    {
        var record = NodeRecord(Alice, 1, Now.UnixMs);
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(record.Bytes, Now, out var read));
        Assert.Equal(record.Id, read!.Id);
        Assert.Same(read, _set.Find(record.Id));
        Assert.Same(read, _set.Find(record.Key));
        Assert.Same(read, _set.FindShort(record.Id.Prefix));
        Assert.Equal((1, 1L), (_set.Count, _set.Index.Count));
    }

    [Fact]
    public void Offer_SameRecordTwice_IsADuplicate()
    {
        var record = NodeRecord(Alice, 1, Now.UnixMs);
        _set.Offer(record, Now);
        Assert.Equal(AddRecordResult.Duplicate, _set.Offer(record, Now));
        Assert.Equal(1, _set.Index.Count);
    }

    [Fact]
    public void Offer_HigherSeqReplaces_LowerSeqIsStale()
    {
        var (old, newer) = (NodeRecord(Alice, 1, Now.UnixMs), NodeRecord(Alice, 2, Now.UnixMs));
        _set.Offer(old, Now);
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(newer, Now));
        Assert.Equal(AddRecordResult.Stale, _set.Offer(old, Now));
        Assert.Null(_set.Find(old.Id));
        Assert.Null(_set.FindShort(old.Id.Prefix));
        Assert.Equal((1, 1L), (_set.Count, _set.Index.Count));
    }

    [Fact]
    public void Offer_TwoBodiesForOneSeq_KeepsTheLargerIdInEitherOrderAndFlagsTheAuthor()
    {
        Record[] two = [NodeRecord(Alice, 1, Now.UnixMs, free: 1), NodeRecord(Alice, 1, Now.UnixMs, free: 2)];
        var (small, large) = two[0].Id.CompareTo(two[1].Id) < 0 ? (two[0], two[1]) : (two[1], two[0]);
        _set.Offer(small, Now);
        Assert.Equal(AddRecordResult.Equivocation, _set.Offer(large, Now));
        Assert.Equal(large.Id, _set.Find(large.Key)!.Id);

        var other = new GossipRecordSet(Network, Alice);
        other.Offer(large, Now);
        Assert.Equal(AddRecordResult.Stale, other.Offer(small, Now));
        Assert.Equal(large.Id, other.Find(large.Key)!.Id);
        Assert.Equal([Alice.Id], _set.Equivocators);
        Assert.Equal([Alice.Id], other.Equivocators);
    }

    [Fact]
    public void Offer_InvalidEnvelope_IsMalformed()
    {
        Assert.Equal(AddRecordResult.Malformed, _set.Offer(new byte[] { 1, 2, 3 }, Now, out var record));
        Assert.Null(record);
    }

    public static TheoryData<RecordKind, int> WrongSubjects => new()
    {
        { RecordKind.Charter, 1 }, { RecordKind.Entry, 31 }, { RecordKind.Node, 1 }, { RecordKind.Holding, 33 },
        { RecordKind.Claim, 32 }, { RecordKind.ReleaseIntent, 35 }, { RecordKind.Observation, 0 },
    };

    [Theory]
    [MemberData(nameof(WrongSubjects))]
    public void Offer_SubjectInvalidForItsKind_IsMalformed(RecordKind kind, int length) =>
        Assert.Equal(
            AddRecordResult.Malformed, _set.Offer(CreateSigned(Founder, kind, new byte[length], new V1.Node()), Now));

    [Fact]
    public void Offer_EntryWithMismatchedSubject_IsMalformed()
    {
        var body = RecordBodyCodec.MapEntry(EntryValue("a/b"));
        Assert.Equal(
            AddRecordResult.Malformed, _set.Offer(CreateSigned(Founder, RecordKind.Entry, new byte[32], body), Now));
    }

    [Fact]
    public void Offer_SliceLeafCountAboveIntMax_IsMalformed()
    {
        var body = RecordBodyCodec.MapEntry(EntryValue("a/b"));
        (body.PieceLength, body.PiecesPerSlice, body.Pieces) = (256 << 20, 1 << 24, 1 << 24);
        body.SliceLeaves.Clear();
        body.SliceLeaves.Add(uint.MaxValue);
        var subject = body.InfoHashV2.ToByteArray();
        Assert.Equal(
            AddRecordResult.Malformed, _set.Offer(CreateSigned(Founder, RecordKind.Entry, subject, body), Now));
        body.SliceLeaves[0] = int.MaxValue;
        Assert.Equal(
            AddRecordResult.Accepted, _set.Offer(CreateSigned(Founder, RecordKind.Entry, subject, body), Now));
    }

    [Fact]
    public void Offer_UnknownKind_IsStored()
    {
        var record = CreateSigned(Alice, (RecordKind)999, [1], new V1.Node { Version = "later" });
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(record, Now));
        Assert.Equal(record.Bytes.ToArray(), _set.Find(record.Id)!.Bytes.ToArray());
    }

    [Fact]
    public void Offer_FromTheFuture_IsRejectedBeyondTheSkew()
    {
        var edge = Now.UnixMs + 10 * Minute;
        Assert.Equal(AddRecordResult.Future, _set.Offer(NodeRecord(Alice, 1, edge + 1), Now));
        Assert.Equal(AddRecordResult.Future, _set.Offer(NodeRecord(Alice, (ulong)edge + 1, Now.UnixMs), Now));
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(NodeRecord(Alice, (ulong)edge, edge), Now));
    }

    [Fact]
    public void Offer_UnderTheDrillTimings_AllowsTheDrillsSkew()
    {
        Assert.Equal(
            AddRecordResult.Accepted,
            _set.Offer(Charter(Founder, ReplicationPolicy.Default with { Timings = TimingProfile.Drill }), Now));
        Assert.Equal(AddRecordResult.Future, _set.Offer(NodeRecord(Alice, 1, Now.UnixMs + 5_001), Now));
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(NodeRecord(Alice, 1, Now.UnixMs + 5_000), Now));
    }

    [Fact]
    public void Offer_AfterTheLease_IsExpired()
    {
        var record = NodeRecord(Alice, 1, Now.UnixMs, ttlMs: Hour);
        Assert.Equal(AddRecordResult.Expired, _set.Offer(record, Now.Plus(Hour + 10 * Minute)));
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(record, Now.Plus(Hour + 10 * Minute - 1)));
    }

    [Fact]
    public void Offer_LeaseTooLongForItsKind_IsRejected()
    {
        Assert.Equal(
            AddRecordResult.TooLongLived, _set.Offer(NodeRecord(Alice, 1, Now.UnixMs, 72 * Hour + 1000), Now));
        var body = RecordBodyCodec.MapCharter("test", ReplicationPolicy.Default);
        Assert.Equal(AddRecordResult.TooLongLived, _set.Offer(
            CreateSigned(Founder, RecordKind.Charter, [], body, 400 * Day + 1000), Now));
        Assert.Equal(
            AddRecordResult.Accepted, _set.Offer(CreateSigned(Founder, RecordKind.Charter, [], body, 400 * Day), Now));
    }

    [Fact]
    public void Offer_CharterFromNonFounder_IsNotAuthorised() =>
        Assert.Equal(AddRecordResult.NotAuthorised, _set.Offer(Charter(Alice, ReplicationPolicy.Default), Now));

    [Fact]
    public void Offer_AnEntry_NeedsTheFounderOrACuratorWithinScopeAndTime()
    {
        Assert.Equal(AddRecordResult.NotAuthorised, _set.Offer(Entry(Alice, "org/model"), Now));
        _set.Offer(
            Charter(Founder, ReplicationPolicy.Default, Curator(Alice, "org/"), Curator(Bob, "", Now.UnixMs + 1)), Now);
        Assert.Equal(AddRecordResult.NotAuthorised, _set.Offer(Entry(Alice, "other/model"), Now));
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(Entry(Alice, "org/model"), Now));
        var late = CreateSigned(Bob, RecordKind.Entry, Hash256.Compute("model"u8).ToArray(),
            RecordBodyCodec.MapEntry(EntryValue("org/model")), 400 * Day, issuedMs: Now.UnixMs + 1);
        Assert.Equal(AddRecordResult.NotAuthorised, _set.Offer(late, Now.Plus(1)));
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(Entry(Bob, "org/model"), Now.Plus(Day)));
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(Entry(Founder, "any/model"), Now));
    }

    [Fact]
    public void Offer_WrongSignature_IsRejected()
    {
        var envelope = V1.Envelope.Parser.ParseFrom(NodeRecord(Alice, 1, Now.UnixMs).Bytes.Span);
        envelope.Author = ByteString.CopyFrom(Bob.PublicKey);
        Assert.Equal(AddRecordResult.BadSignature, _set.Offer(envelope.ToByteArray(), Now, out _));
        Assert.Equal(0, _set.Count);
    }

    [Fact]
    public void Expire_WhenTheLeaseIsOver_DropsTheRecordEverywhere()
    {
        var record = NodeRecord(Alice, 1, Now.UnixMs, ttlMs: Hour);
        _set.Offer(record, Now);
        var end = Hour + 10 * Minute;
        Assert.Empty(_set.Expire(Now.Plus(end - 1)));
        Assert.Equal([record.Id], _set.Expire(Now.Plus(end)).Select(r => r.Id));
        Assert.Equal((0, 0L), (_set.Count, _set.Index.Count));
        Assert.Null(_set.Find(record.Id));
    }

    [Fact]
    public void Expire_ARecordThatArrivedBeforeTheCharter_UsesTheNetworksClockSkew()
    {
        var record = NodeRecord(Alice, 1, Now.UnixMs, ttlMs: Minute);
        _set.Offer(record, Now);
        _set.Offer(Charter(Founder, ReplicationPolicy.Default with { Timings = TimingProfile.Drill }), Now);
        var end = Minute + TimingProfile.Drill.ClockSkewMs;
        Assert.Empty(_set.Expire(Now.Plus(end - 1)));
        Assert.Equal([record.Id], _set.Expire(Now.Plus(end)).Select(r => r.Id));
    }

    [Theory]
    [InlineData(365)]
    [InlineData(-365)]
    public void Expire_WhenTheWallClockJumps_UsesTheMonotonicClock(int days)
    {
        _set.Offer(NodeRecord(Alice, 1, Now.UnixMs, ttlMs: Hour), Now);
        var jump = days * Day;
        var end = Now.MonotonicMs + Hour + 10 * Minute;
        Assert.Empty(_set.Expire(new Instant(end - 1, Now.UnixMs + jump)));
        Assert.Single(_set.Expire(new Instant(end, Now.UnixMs + jump)));
    }

    [Fact]
    public void Offer_ReplayAfterTheLease_IsExpired()
    {
        var record = NodeRecord(Alice, 1, Now.UnixMs, ttlMs: Hour);
        _set.Offer(record, Now);
        var later = Now.Plus(Hour + 10 * Minute);
        _set.Expire(later);
        Assert.Equal(AddRecordResult.Expired, _set.Offer(record, later));
    }

    [Fact]
    public void Offer_NewerVersion_ExtendsTheLease()
    {
        _set.Offer(NodeRecord(Alice, 1, Now.UnixMs, ttlMs: Hour), Now);
        var later = Now.Plus(Hour / 2);
        _set.Offer(NodeRecord(Alice, 2, later.UnixMs, ttlMs: Hour), later);
        Assert.Empty(_set.Expire(Now.Plus(Hour + 10 * Minute)));
        Assert.Single(_set.Expire(later.Plus(Hour + 10 * Minute)));
    }
}
