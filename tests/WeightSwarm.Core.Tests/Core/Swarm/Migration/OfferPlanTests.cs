using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Swarm.Migration;

public sealed class OfferPlanTests
{
    private readonly CatalogueRig _node = new();
    private readonly List<PendingOffer> _offers = [];
    private readonly HashSet<Hash256> _shared = [];

    private List<CatalogueEntry> Open =>
        [.. _node.Core.Proposals.Where(p => p.RejectionReason is null).Select(p => p.Entry)];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void DecisionsInAnyOrder_NeverDisplaceAnOpenProposal(int seed)
    {
        var random = new Random(seed);
        Enqueue(50);
        RunRound();
        for (var left = 50; left > 0; left--)
        {
            var open = Open;
            Assert.Equal(Math.Min(left, CatalogueProposal.MaxPerProposer), open.Count);
            var decided = open[random.Next(open.Count)];
            if (random.Next(2) == 0) Refuse(decided);
            else _node.Catalogue(TestRecords.Founder, decided);
            RunRound();
            Assert.Equal([decided.Model], open.Select(e => e.Model).Except(Open.Select(e => e.Model)));
            Assert.Empty(RunRound().Propose);
        }
        Assert.Empty(Open);
    }

    [Theory]
    [InlineData(44, 0)]
    [InlineData(46, 1)]
    [InlineData(300, 1)]
    public void Proposal_IsRenewedAfterHalfItsLease(int days, int renewals)
    {
        Enqueue(1);
        RunRound();
        _node.Advance(days * TestRecords.Day);
        Assert.Equal(renewals, RunRound().Propose.Count);
        Assert.Single(Open);
    }

    [Fact]
    public void SuspectClock_SignsNothing_UntilAPeerConfirmsIt()
    {
        Enqueue(1);
        _node.Bench.SetClock(_node.Bench.Now.UnixMs + 100 * TestRecords.Day);
        _node.Advance(1);
        Assert.Empty(RunRound().Propose);
        var ping = new V1.Ping { UnixMs = (ulong)_node.Bench.Now.UnixMs };
        _node.Bench.Frame(_node.Bench.OpenEstablished(3), new V1.Frame { Ping = ping });
        Assert.Single(RunRound().Propose);
    }

    [Fact]
    public void Rejection_IsRememberedAfterItsRecordExpires_UnlessTheOwnerResubmits()
    {
        var entries = Enqueue(2);
        RunRound();
        entries.ForEach(Refuse);
        RunRound();
        _offers[1] = OfferPlan.CreateOverriding(_node.Core, [entries[1]], _node.Bench.Now.UnixMs)[0];
        RunRound();
        Assert.Equal("org/m1", Assert.Single(Open).Model);

        _node.Advance(200 * TestRecords.Day);
        RunRound();
        Assert.Equal("org/m1", Assert.Single(Open).Model);
        Assert.Equal("too large", _offers[0].RejectionReason);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void WithdrawnAndUnsharedModels_LeaveTheQueue(bool isFounder)
    {
        var entries = Enqueue(2);
        RunRound();
        _node.Catalogue(TestRecords.Founder, entries[0] with { Active = false });
        _shared.Remove(entries[1].ModelId);

        Assert.Empty(RunRound(isFounder).Catalogue);
        _node.Advance(TestRecords.Hour);

        Assert.Empty(_offers);
        Assert.Empty(Open);
    }

    [Fact]
    public void Curator_CataloguesWithinScopeAndBudget_AndProposesTheRest()
    {
        var curator = TestRecords.Curator(TestRecords.Alice, "org/m1", budget: 2 * Enqueue(12)[0].Bytes);
        _node.ChangeCharter(charter => charter with { Curators = [curator] });
        var plan = RunRound();
        Assert.Equal(["org/m1", "org/m10"], plan.Catalogue.Select(entry => entry.Model));
        Assert.Equal(10, plan.Propose.Count);
    }

    [Fact]
    public void OpenProposal_StaysOpen_WhenItsAuthorBecomesACurator()
    {
        Enqueue(1);
        RunRound();
        _node.ChangeCharter(charter => charter with { Curators = [TestRecords.Curator(TestRecords.Alice, "")] });
        Assert.Empty(RunRound().Catalogue);
        Assert.Single(Open);
    }

    private List<CatalogueEntry> Enqueue(int count)
    {
        var entries = Enumerable.Range(0, count).Select(CatalogueRig.CreateEntry).ToList();
        _offers.AddRange(entries.Select(entry => new PendingOffer(entry, _node.Bench.Now.UnixMs)));
        _shared.UnionWith(entries.Select(entry => entry.ModelId));
        return entries;
    }

    private void Refuse(CatalogueEntry entry) => _node.Publish(
        TestRecords.Founder, RecordKind.Refusal, RecordBodyCodec.CreateRefusalSubject(entry.ModelId, _node.Core.Self),
        new V1.Refusal { Model = entry.Model, Reason = "too large" }, GossipRecordSet.ProposalTtlMs);

    private OfferPlan RunRound(bool isFounder = false)
    {
        var plan = OfferPlan.Compute(_node.Core, _offers, _shared, isFounder);
        foreach (var entry in plan.Propose) Propose(entry, GossipRecordSet.ProposalTtlMs);
        foreach (var entry in plan.Retract) Propose(entry, GossipRecordSet.RetractionTtlMs);
        foreach (var offer in plan.Refused) _offers[_offers.FindIndex(o => o.Entry == offer.Entry)] = offer;
        _offers.RemoveAll(offer => plan.Finished.Contains(offer.Entry.ModelId));
        return plan;
    }

    private void Propose(CatalogueEntry entry, long ttlMs) => _node.Publish(
        TestRecords.Alice, RecordKind.Proposal, entry.ModelId.ToArray(), RecordBodyCodec.MapProposal(entry, ""), ttlMs);
}
