using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Protocol.Records;

public sealed class ExpiringCatalogueRecordSelectorTests
{
    private const long Skew = 10 * Minute;

    private readonly RecordSigner _founder = new(Founder, Network, new SimDisk(0));

    [Fact]
    public void OnlyTheRulesAreDueAtHalfTheLease_AndEveryPermanentRecordThatIsDatedInTheFuture()
    {
        Record[] records =
            [Charter(Founder, ReplicationPolicy.Default), Write("org/a", 1, day: 0), NodeRecord(Founder, 1, 0)];
        IEnumerable<Record> SelectDue(long ms) =>
            records.Where(record => ExpiringCatalogueRecordSelector.IsDue(record, ms, Skew));

        Assert.Empty(SelectDue(At(200) - 1));
        Assert.Equal(records[..1], SelectDue(At(200)));
        Assert.Equal(records[..2], SelectDue(At(-1)));
    }

    [Fact]
    public void ThirtyYearsOfRenewals_KeepDatesAndUnknownFields()
    {
        byte[] unknownField = [0xF8, 0x07, 0x01];
        var entry = EntryValue("org/a");
        var body = V1.Entry.Parser.ParseFrom([.. RecordBodyCodec.MapEntry(entry).ToByteArray(), .. unknownField]);
        var original = _founder.CreatePermanent(RecordKind.Entry, entry.ModelId.ToArray(), body, null, Now);
        var (set, record) = (new GossipRecordSet(Network, Founder), original);
        for (var day = 200; day < 30 * 366; day += 200)
        {
            record = _founder.Renew(record, At(day), Skew);
            Assert.Equal(AddRecordResult.Accepted, set.Offer(record, Now.Plus(day * Day)));
        }
        Assert.Equal(RecordBodyCodec.ReadEntryDates(original), RecordBodyCodec.ReadEntryDates(record));
        Assert.True(record.Body.EndsWith(unknownField));
    }

    [Fact]
    public void Renewal_FromABackup_DoesNotUndoALaterWithdrawal()
    {
        var inBackup = Write("org/a", 1, day: 0);
        var set = new GossipRecordSet(Network, Founder);
        Assert.Equal(
            AddRecordResult.Accepted, set.Offer(Write("org/a", 1, day: 1, active: false), Now.Plus(300 * Day)));
        Assert.Equal(AddRecordResult.Stale, set.Offer(_founder.Renew(inBackup, At(300), Skew), Now.Plus(300 * Day)));
    }

    [Fact]
    public void Renewal_KeepsTheBudgetOrder()
    {
        var (first, second) = (Write("org/a", 1, day: 0), Write("org/b", 2, day: 0));
        var entries = new[] { _founder.Renew(first, At(200), Skew), second }.Select(RecordBodyCodec.ReadCuratedEntry)
            .ToList();
        var charter = new Charter(
            "test", [Curator(Founder, "", budget: entries[0].Entry.Bytes)], ReplicationPolicy.Default);
        Assert.Equal(
            [true, false], entries.Select(CuratorStorageBudgetChecker.Compute(charter, entries).IsWithinBudget));
    }

    [Theory]
    [InlineData(0, true, true)]
    [InlineData(0, false, false)]
    [InlineData(20, true, null)]
    [InlineData(20, false, true)]
    public void Revocation_AfterKeyTheftOnDay10_UsesTheOriginalDate(int day, bool active, bool? keptActive)
    {
        var renewed = RecordBodyCodec.ReadCuratedEntry(_founder.Renew(Write("org/a", 1, day, active), At(300), Skew));
        Assert.Equal(keptActive, CuratorRevocationPolicy.Decide(renewed, isWithinBudget: true, At(10))?.Active);
    }

    [Fact]
    public void Revocation_DropsAnEntryOverTheBudget() => Assert.Null(CuratorRevocationPolicy.Decide(
        RecordBodyCodec.ReadCuratedEntry(Write("org/a", 1, day: 0)), isWithinBudget: false, sinceMs: 0));

    [Theory]
    [InlineData("", 0, "")]
    [InlineData("lab/", 0, "org/large")]
    [InlineData("", 9, "org/large")]
    [InlineData("", 10, "lab/small")]
    [InlineData("lab/", 10, "org/large")]
    public void NewLimits_AffectOnlyTheEntriesThatWouldStopCounting(string scope, long budget, string expected)
    {
        var curator = new Curator([1], ExpiresMs: 0, scope, budget);
        (AuthoredCatalogueEntry, long) Create(string name, byte order, long bytes) => (new(
            curator.Key, EntryValue(name) with { ModelId = Hash256.Compute([order]), Bytes = bytes },
            new(order, order, order)), order);

        var affected = CuratorRevocationPolicy.SelectAffected(
            [Create("org/large", 1, 10), Create("lab/small", 2, 1)], new("x", [curator], ReplicationPolicy.Default));

        Assert.Equal(expected, string.Join(' ', affected.Select(one => one.Entry.Model)));
    }

    private static long At(int day) => Now.UnixMs + day * Day;

    private Record Write(string name, int id, int day, bool active = true)
    {
        var entry = EntryValue(name) with { ModelId = Hash256.Compute(BitConverter.GetBytes(id)), Active = active };
        return _founder.CreatePermanent(
            RecordKind.Entry, entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(entry), null, Now.Plus(day * Day));
    }
}
