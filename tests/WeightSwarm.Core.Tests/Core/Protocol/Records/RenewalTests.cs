using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Protocol.Records;

/// <summary>Which records a renewal keeps alive, and for how long. The allowed clock skew is ten minutes.</summary>
public sealed class RenewalTests
{
    private const long Lease = 72 * Hour, Skew = 10 * Minute;

    private readonly GossipRecordSet _set = new(Network, Alice);
    private readonly Record _node = NodeRecord(Alice, 1, Now.UnixMs);

    private static byte[] Model(int number) => Hash256.Compute([(byte)number]).ToArray();

    private static Record Holding(SimKey key, int model, Instant at) =>
        CreateSigned(key, RecordKind.Holding, Model(model), new V1.Holding(), Lease, (ulong)at.UnixMs, at.UnixMs);

    private static Record Renewal(SimKey key, Instant at, params Record[] listed) => Page(key, 0, at, listed);

    private static Record Page(SimKey key, int page, Instant at, params Record[] listed) => CreateSigned(
        key, RecordKind.Renewal, LeaseRenewalCodec.GetSubject(page).ToArray(),
        LeaseRenewalCodec.Write(listed.Select(r => r.Id.Prefix)), Lease, (ulong)at.UnixMs, at.UnixMs);

    private void Accept(Record record, Instant at) => Assert.Equal(AddRecordResult.Accepted, _set.Offer(record, at));

    private IEnumerable<Hash256> Expire(Instant at) => _set.Expire(at).Select(r => r.Id).Order();

    [Fact]
    public void RenewedRecords_ExpireWithTheRenewal()
    {
        var (kept, unlisted) = (Holding(Alice, 1, Now), Holding(Alice, 2, Now));
        foreach (var record in new[] { _node, kept, unlisted }) Accept(record, Now);
        var later = Now.Plus(Day);
        var renewal = Renewal(Alice, later, _node, kept);
        Accept(renewal, later);
        Assert.Equal([unlisted.Id], Expire(Now.Plus(Lease + Skew)));
        Assert.Empty(Expire(later.Plus(Lease + Skew - 1)));
        Assert.Equal(
            new[] { _node.Id, kept.Id, renewal.Id }.Order(), Expire(later.Plus(Lease + Skew)));
        Assert.Equal((0, 0L), (_set.Count, _set.Index.Count));
    }

    [Fact]
    public void RecordThatOutlivesTheRenewal_ExpiresWithItsOwnLease()
    {
        Accept(Renewal(Alice, Now, _node), Now);
        var later = Now.Plus(Hour);
        var holding = Holding(Alice, 1, later);
        Accept(holding, later);
        Accept(_node, Now.Plus(Lease - Hour));
        Assert.DoesNotContain(holding.Id, Expire(Now.Plus(Lease + Skew)));
        Assert.Equal([holding.Id], Expire(later.Plus(Lease + Skew)));
    }

    [Fact]
    public void Offer_AfterTheLease_NeedsARenewalThatListsTheRecord()
    {
        var late = Now.Plus(Lease + Skew);
        Assert.Equal(AddRecordResult.Expired, _set.Offer(_node, late));
        Accept(Renewal(Alice, Now.Plus(Day), _node), late);
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(_node, late));
        Assert.Equal(AddRecordResult.Duplicate, _set.Offer(_node, late));
        // The record still expires with the renewal's lease.
        Assert.Empty(Expire(Now.Plus(Day + Lease + Skew - 1)));
        Assert.Equal(2, Expire(Now.Plus(Day + Lease + Skew)).Count());
        Assert.Equal(AddRecordResult.Expired, _set.Offer(_node, Now.Plus(Day + Lease + Skew)));
    }

    public static TheoryData<string> IneffectiveRenewals => ["another author's", "another record", "over", "none"];

    [Theory]
    [MemberData(nameof(IneffectiveRenewals))]
    public void Offer_AfterTheLease_WithoutAValidRenewal_IsExpired(string scenario)
    {
        var late = Now.Plus(2 * Lease);
        if (scenario == "another author's") Accept(Renewal(Bob, Now.Plus(Lease), _node), late);
        if (scenario == "another record") Accept(Renewal(Alice, Now.Plus(Lease), Holding(Alice, 1, Now)), late);
        if (scenario == "over")
        {
            // The renewal has lapsed, but no tick has removed it yet.
            Accept(Renewal(Alice, Now, _node), Now);
            late = Now.Plus(Lease + Skew);
        }
        Assert.Equal(AddRecordResult.Expired, _set.Offer(_node, late));
    }

    public static TheoryData<RecordKind, byte[]> KindsThatCannotBeRenewed => new()
    {
        { RecordKind.Claim, new byte[36] }, { RecordKind.ReleaseIntent, new byte[36] },
        { RecordKind.Observation, new byte[32] }, { RecordKind.AuditReport, [] }, { RecordKind.Renewal, [0, 0, 0, 1] },
        { (RecordKind)999, [] },
    };

    [Theory]
    [MemberData(nameof(KindsThatCannotBeRenewed))]
    public void Renewal_ForNonRenewableKind_HasNoEffect(RecordKind kind, byte[] subject)
    {
        var record = CreateSigned(Alice, kind, subject, new V1.Prune(), Hour);
        Accept(record, Now);
        Accept(Renewal(Alice, Now, record), Now);
        Assert.Equal([record.Id], Expire(Now.Plus(Hour + Skew)));
        Assert.Equal(AddRecordResult.Expired, _set.Offer(record, Now.Plus(Hour + Skew)));
    }

    [Fact]
    public void RecordsDroppedFromARenewal_RevertToTheirOwnLeases()
    {
        var (lapsed, alive) = (Holding(Alice, 1, Now), Holding(Alice, 2, Now.Plus(2 * Day)));
        var (first, second) = (Now.Plus(2 * Day), Now.Plus(Lease + Hour));
        foreach (var (record, at) in new[] { (_node, Now), (lapsed, Now), (alive, first) }) Accept(record, at);
        Accept(Renewal(Alice, first, _node, lapsed, alive), first);
        Accept(Renewal(Alice, second, _node), second);
        Assert.Equal([lapsed.Id], Expire(second));
        Assert.Equal(AddRecordResult.Expired, _set.Offer(lapsed, second));
        Assert.Equal(AddRecordResult.Stale, _set.Offer(Renewal(Alice, first, _node, lapsed, alive), second));
        Assert.Equal([alive.Id], Expire(Now.Plus(2 * Day + Lease + Skew)));
    }

    [Fact]
    public void Renewal_OnTwoPages_KeepsWhatEitherLists()
    {
        var holding = Holding(Alice, 1, Now);
        Accept(_node, Now);
        Accept(holding, Now);
        var (one, two) = (Now.Plus(Day), Now.Plus(2 * Day));
        Accept(Page(Alice, 0, one, _node, holding), one);
        var last = Page(Alice, LeaseRenewalCodec.MaxPages - 1, two, holding);
        Accept(last, two);
        Accept(Page(Alice, 0, two.Plus(1), _node), two.Plus(1));
        Assert.Equal(new[] { holding.Id, last.Id }.Order(), Expire(two.Plus(Lease + Skew)));
        Assert.Contains(_node.Id, Expire(two.Plus(1 + Lease + Skew)));
    }

    [Fact]
    public void Offer_NewerRecord_ReplacesARenewedOne()
    {
        Accept(_node, Now);
        Accept(Renewal(Alice, Now, _node), Now);
        var later = Now.Plus(Day);
        var newer = NodeRecord(Alice, (ulong)later.UnixMs, later.UnixMs);
        Accept(newer, later);
        Assert.Equal(AddRecordResult.Stale, _set.Offer(_node, Now.Plus(2 * Day)));
        Assert.DoesNotContain(newer.Id, Expire(Now.Plus(Lease + Skew)));
        Assert.Equal([newer.Id], Expire(later.Plus(Lease + Skew)));
    }

    [Fact]
    public void RecordDroppedFromARenewal_AfterClockSetBack_GetsNoLongerLease()
    {
        Accept(_node, Now);
        Accept(Renewal(Alice, Now, _node), Now);
        var back = new Instant(Now.MonotonicMs + Day, Now.UnixMs + Day - 5 * Minute);
        Accept(Renewal(Alice, back), back);
        Assert.Contains(_node.Id, Expire(new Instant(Now.MonotonicMs + Lease + Skew, Now.UnixMs + Lease)));
    }

    [Fact]
    public void RemoveFutureDated_Renewal_UndoesItsExtension()
    {
        var ahead = Now.Plus(Hour);
        Accept(_node, Now);
        Accept(Renewal(Alice, ahead, _node), ahead);
        Assert.Single(_set.RemoveFutureDated(Alice.Id, new Instant(ahead.MonotonicMs, Now.UnixMs)));
        Assert.Contains(_node.Id, Expire(Now.Plus(Lease + Skew + Hour)));
    }

    public static TheoryData<byte[], int> ValidRenewals => new()
    {
        { [], 0 }, { [], 1024 }, { [0, 0, 0, 1], 1 }, { [0, 0, 0, 15], 1 },
    };

    [Theory]
    [MemberData(nameof(ValidRenewals))]
    public void Offer_WithinTheLimits_IsAccepted(byte[] subject, int listed) =>
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(CreateRenewalWithCount(subject, listed), Now));

    public static TheoryData<byte[], int> InvalidRenewals => new()
    {
        { [], 1025 }, { [0, 0, 0, 0], 1 }, { [0, 0, 0, 16], 1 }, { [1, 0, 0, 0], 1 }, { [1], 1 }, { new byte[32], 1 },
    };

    [Theory]
    [MemberData(nameof(InvalidRenewals))]
    public void Offer_BeyondTheLimits_IsMalformed(byte[] subject, int listed) =>
        Assert.Equal(AddRecordResult.Malformed, _set.Offer(CreateRenewalWithCount(subject, listed), Now));

    private static Record CreateRenewalWithCount(byte[] subject, int listed) => CreateSigned(
        Alice, RecordKind.Renewal, subject, LeaseRenewalCodec.Write(Enumerable.Range(1, listed).Select(n => (ulong)n)),
        Lease);

    [Fact]
    public void Lists_UnsortedIds_FindsTheRecord()
    {
        var body = new V1.Renewal { Records = { ulong.MaxValue, _node.Id.Prefix, 7, 7 } };
        var renewal = CreateSigned(Alice, RecordKind.Renewal, [], body, Lease);
        Assert.True(LeaseRenewalCodec.Lists(renewal, _node));
        Assert.False(LeaseRenewalCodec.Lists(renewal, NodeRecord(Bob, 1, Now.UnixMs)));
    }

    /// <summary>Sets that receive the same records in any order hold the same records at every point in time.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Offer_SameRecordsInAnyOrder_Converges(ulong seed)
    {
        var random = new SplitMix64(seed);
        var all = CreateRandomWeek(random);
        var now = Now.Plus(7 * Day);
        GossipRecordSet[] sets = [new(Network, Alice), new(Network, Alice), new(Network, Alice)];
        foreach (var set in sets)
        {
            // The second round offers again the records that arrived before their renewal.
            foreach (var round in new[] { 1, 2 })
                foreach (var record in all.OrderBy(_ => random.Next()).ToList())
                    set.Offer(record, now);
        }
        for (var at = now; at.MonotonicMs < now.MonotonicMs + 4 * Day; at = at.Plus(Hour))
        {
            foreach (var set in sets) set.Expire(at);
            Assert.Equal(sets[0].Records.Select(r => r.Id), sets[1].Records.Select(r => r.Id));
            Assert.Equal(sets[0].Records.Select(r => r.Id), sets[2].Records.Select(r => r.Id));
        }
        Assert.Equal(0, sets[0].Count);
    }

    private static List<Record> CreateRandomWeek(SplitMix64 random)
    {
        List<Record> records = [];
        for (var hour = 0; hour < 7 * 24; hour++)
        {
            var at = Now.Plus(hour * Hour);
            foreach (var key in new[] { Alice, Bob })
                if (random.NextBelow(8) == 0) records.Add(Holding(key, (int)random.NextBelow(6), at));
                else if (random.NextBelow(12) == 0)
                    records.Add(
                        Page(key, (int)random.NextBelow(2), at, [.. records.Where(_ => random.NextBelow(3) > 0)]));
        }
        return records;
    }
}
