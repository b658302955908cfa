using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Protocol.Records;

/// <summary>
/// Replays every record of ninety days. Each is rejected because of its lease or its sequence number.
/// </summary>
public sealed class ReplayTests
{
    private const int Days = 90, Authors = 12, PerDay = 4;
    private const ulong Seed = 20_270_601;

    private static readonly Hash256 _model = Hash256.Compute("model"u8);

    private readonly GossipRecordSet _records = new(Network, Alice);
    private readonly List<Record> _history = [];
    private Instant _now = Now;

    public ReplayTests()
    {
        Publish(Founder, RecordKind.Charter, [], RecordBodyCodec.MapCharter("x", ReplicationPolicy.Default), 400 * Day);
        for (var step = 0; step < Days * PerDay; step++)
        {
            _records.Expire(_now);
            for (var author = 1; author <= Authors; author++) PublishRecords(new SimKey(7, author), step, author);
            for (var author = 1; author <= Authors; author++)
                PublishOrRenew(new SimKey(7, Authors + author), step, author);
            if (step % 40 == 0)
                Publish(
                    Founder, RecordKind.Entry, _model.ToArray(), RecordBodyCodec.MapEntry(EntryValue("a/b")),
                    400 * Day);
            _now = _now.Plus(Day / PerDay);
        }
        _records.Expire(_now);
    }

    [Fact]
    public void Replay_InAnyOrder_IsRejected()
    {
        Assert.True(_history.Count > 8_000, $"{_history.Count} records");
        var before = _records.Records.Select(r => r.Id).ToList();
        Assert.NotEmpty(before);
        foreach (var replay in GetReplayOrders()) AssertNoneAccepted(_records, replay, _now);
        Assert.Equal(before, _records.Records.Select(r => r.Id));
        Assert.Empty(_records.Equivocators);
    }

    [Fact]
    public void Replay_RepeatedWhileLeasesExpire_IsRejected()
    {
        for (var day = 0; day < 5; day++)
        {
            _records.Expire(_now);
            AssertNoneAccepted(_records, _history, _now);
            _now = _now.Plus(Day);
        }
    }

    [Fact]
    public void Replay_ToNodeWithOnlyLiveRecords_IsRejected()
    {
        var fresh = new GossipRecordSet(Network, Alice);
        foreach (var live in _records.Records.OrderBy(r => r.Kind != RecordKind.Charter)
            .ThenBy(r => r.Kind != RecordKind.Renewal).ToList())
            Assert.Equal(AddRecordResult.Accepted, fresh.Offer(live, _now));
        foreach (var replay in GetReplayOrders()) AssertNoneAccepted(fresh, replay, _now);
    }

    [Fact]
    public void Replay_FromAPeer_StoresNothingAndBansThePeer()
    {
        var bench = new CoreRig(drill: false);
        bench.SetClock(_now.UnixMs);
        bench.Handle(new CoreInput.RecordsRestored([.. _records.Records.Select(r => r.Bytes)]));
        var session = bench.OpenLink(200);
        List<CoreOutput> outputs = [];
        foreach (var batch in _history.Chunk(100)) outputs.AddRange(bench.Frame(session, CoreRig.Push(batch)));
        Assert.Empty(outputs.OfType<CoreOutput.SaveRecordRequest>());
        Assert.Single(outputs.OfType<CoreOutput.BanPeerRequest>());
        Assert.Equal(_records.Count, bench.Core.Records.Count());
    }

    private void PublishRecords(SimKey key, int step, int author)
    {
        Publish(key, RecordKind.Node, [], new V1.Node { FreeBytes = (ulong)step }, 72 * Hour);
        Publish(key, RecordKind.Holding, _model.ToArray(), new V1.Holding { LastScrubDay = (uint)step }, 72 * Hour);
        // Occasional records, with different leases.
        if ((step + author) % 3 == 0)
            Publish(key, RecordKind.Claim, CreateSliceSubject(step % 5), new V1.Claim(), (1 + author) * Hour);
        if ((step + author) % 7 == 0)
            Publish(key, RecordKind.Observation, Bob.Id.Hash.ToArray(), new V1.Observation { Down = true }, 24 * Hour);
    }

    /// <summary>Occasionally publishes new records. In between, renews all but a changing subset of them.</summary>
    private void PublishOrRenew(SimKey key, int step, int author)
    {
        if ((step + author) % 31 == 0)
            Publish(key, RecordKind.Node, [], new V1.Node { FreeBytes = (ulong)step }, 72 * Hour);
        for (var model = 0; model < 4; model++)
            if ((step + author) % (11 + 7 * model) == 0)
                Publish(key, RecordKind.Holding, Hash256.Compute([(byte)model]).ToArray(),
                    new V1.Holding { LastScrubDay = (uint)step }, 72 * Hour);
        if ((step + author) % PerDay != 0) return;
        var renewedIds = _records.Records.Where(r => r.Author == key.Id && LeaseRenewalCodec.MayRenew(r.Kind))
            .Select(r => r.Id.Prefix).Where(id => (id ^ (ulong)step / 40) % 5 > 0);
        Publish(key, RecordKind.Renewal, [], LeaseRenewalCodec.Write(renewedIds), 72 * Hour);
    }

    private static byte[] CreateSliceSubject(int slice) => RecordBodyCodec.CreateSliceSubject(_model, slice);

    private void Publish(SimKey key, RecordKind kind, byte[] subject, IMessage body, long ttlMs)
    {
        var record = RecordEnvelopeCodec.Write(
            key, Network, kind, subject, body, (ulong)_now.UnixMs, _now.UnixMs, ttlMs);
        Assert.Equal(AddRecordResult.Accepted, _records.Offer(record, _now));
        _history.Add(record);
    }

    private IEnumerable<IReadOnlyList<Record>> GetReplayOrders()
    {
        var random = new SplitMix64(Seed);
        yield return _history;
        yield return [.. Enumerable.Reverse(_history)];
        yield return [.. _history.OrderBy(_ => random.Next())];
    }

    private static void AssertNoneAccepted(GossipRecordSet records, IReadOnlyList<Record> replay, Instant now)
    {
        SortedDictionary<AddRecordResult, int> verdicts = [];
        foreach (var record in replay)
        {
            var verdict = records.Offer(record.Bytes, now, out _);
            verdicts[verdict] = verdicts.GetValueOrDefault(verdict) + 1;
        }
        Assert.All(verdicts.Keys, verdict =>
            Assert.True(verdict is AddRecordResult.Duplicate or AddRecordResult.Stale or AddRecordResult.Expired,
                $"{verdict}"));
    }
}
