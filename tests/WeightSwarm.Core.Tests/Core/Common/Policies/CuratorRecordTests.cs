using System.Text;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Common.Policies;

/// <summary>Who may publish catalogue records, and how a new charter affects existing records.</summary>
public sealed class CuratorRecordTests
{
    private readonly GossipRecordSet _set = new(Network, Alice);

    [Fact]
    public void Charter_WithCurators_RoundTripsThroughRecord()
    {
        var curator = Curator(Alice, "org/", 5, 1L << 40);
        var charter = RecordBodyCodec.MapCharter(Charter(Founder, ReplicationPolicy.Default, curator));
        Assert.Equal(("org/", 5L, 1L << 40, Alice.Id), (
            charter.Curators[0].Scope, charter.Curators[0].ExpiresMs, charter.Curators[0].BudgetBytes,
            charter.Curators[0].Key));
        Assert.Equal(Alice.PublicKey, charter.Curators[0].PublicKey);
    }

    [Fact]
    public void RevokedCurator_EntriesAreDropped_AndRejectedAfterwards()
    {
        Offer(Charter(Founder, 1, ReplicationPolicy.Default, Curator(Alice, "")));
        var (hers, founders) = (Entry(Alice, "org/model"), Entry(Founder, "org/model"));
        Offer(hers);
        Offer(founders);

        Offer(Charter(Founder, 2, ReplicationPolicy.Default));
        Assert.Equal([hers.Id], _set.DropUnauthorised().Select(r => r.Id));
        Assert.NotNull(_set.Find(founders.Id));
        Assert.Equal(AddRecordResult.NotAuthorised, _set.Offer(hers, Now));
        // Backdating an entry to before the revocation does not help.
        var backdated = CreateSigned(Alice, RecordKind.Entry, Hash256.Compute("model"u8).ToArray(),
            RecordBodyCodec.MapEntry(EntryValue("org/x")), Day, seq: 9, issuedMs: Now.UnixMs - Hour);
        Assert.Equal(AddRecordResult.NotAuthorised, _set.Offer(backdated, Now));
    }

    [Fact]
    public void NarrowedScope_DropsEntriesOutsideIt()
    {
        Offer(Charter(Founder, 1, ReplicationPolicy.Default, Curator(Alice, "")));
        Offer(Entry(Alice, "org/model"));
        Offer(Charter(Founder, 2, ReplicationPolicy.Default, Curator(Alice, "else/")));
        Assert.Single(_set.DropUnauthorised());
    }

    [Fact]
    public void Proposals_KeepNewestSixteenPerProposer_InAnyArrivalOrder()
    {
        const int total = CatalogueProposal.MaxPerProposer + 5;
        var all = Enumerable.Range(1, total).Select(n => CreateProposal(Alice, n)).ToList();
        var other = new GossipRecordSet(Network, Alice);
        foreach (var record in all) OfferAndTrim(_set, record);
        foreach (var record in Enumerable.Reverse(all)) OfferAndTrim(other, record);
        var newest = all.Skip(5).Select(r => r.Id).Order().ToList();
        Assert.Equal(newest, _set.Records.Select(r => r.Id).Order());
        Assert.Equal(newest, other.Records.Select(r => r.Id).Order());
        Assert.Equal(AddRecordResult.Stale, _set.Offer(all[0], Now));
        // The limit applies per proposer.
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(CreateProposal(Bob, 1), Now));
    }

    [Fact]
    public void ProposalRejection_RequiresCuratorWithModelInScope()
    {
        Offer(Charter(Founder, 1, ReplicationPolicy.Default, Curator(Alice, "org/")));
        Assert.Equal(AddRecordResult.Accepted, _set.Offer(CreateRefusal(Alice, "org/model"), Now));
        Assert.Equal(AddRecordResult.NotAuthorised, _set.Offer(CreateRefusal(Alice, "else/model"), Now));
        Assert.Equal(AddRecordResult.NotAuthorised, _set.Offer(CreateRefusal(Bob, "org/model"), Now));
    }

    [Fact]
    public void Proposal_WithInvalidContentOrLifetime_IsRejected()
    {
        var entry = EntryValue("org/model");
        var subject = entry.ModelId.ToArray();
        Assert.Equal(AddRecordResult.Malformed, _set.Offer(
            CreateSigned(Alice, RecordKind.Proposal, subject, new V1.Proposal { Note = "nothing" }), Now));
        Assert.Equal(AddRecordResult.Malformed, _set.Offer(CreateSigned(
            Alice, RecordKind.Proposal, subject, RecordBodyCodec.MapProposal(entry with { Active = false }, "")), Now));
        Assert.Equal(AddRecordResult.Malformed, _set.Offer(CreateSigned(
            Alice, RecordKind.Proposal, new byte[32], RecordBodyCodec.MapProposal(entry, "")), Now));
        Assert.Equal(AddRecordResult.Malformed, _set.Offer(CreateSigned(
            Alice, RecordKind.Proposal, subject, RecordBodyCodec.MapProposal(entry, new string('x', 257))), Now));
        Assert.Equal(AddRecordResult.TooLongLived, _set.Offer(CreateSigned(
            Alice, RecordKind.Proposal, subject, RecordBodyCodec.MapProposal(entry, ""), 91 * Day), Now));
    }

    private static Record CreateProposal(SimKey key, int number)
    {
        var model = Hash256.Compute(Encoding.UTF8.GetBytes($"model {number}"));
        var entry = EntryValue($"org/model-{number}") with { ModelId = model };
        var body = RecordBodyCodec.MapProposal(entry, "please");
        return CreateSigned(key, RecordKind.Proposal, model.ToArray(), body, seq: (ulong)number);
    }

    private static Record CreateRefusal(SimKey key, string model) => CreateSigned(
        key, RecordKind.Refusal, RecordBodyCodec.CreateRefusalSubject(Hash256.Compute("model"u8), Bob.Id),
        new V1.Refusal { Model = model, Reason = "not open" });

    private static void OfferAndTrim(GossipRecordSet set, Record record)
    {
        if (set.Offer(record, Now) == AddRecordResult.Accepted) set.DropOldProposals(record);
    }

    private void Offer(Record record) => Assert.Equal(AddRecordResult.Accepted, _set.Offer(record, Now));
}
