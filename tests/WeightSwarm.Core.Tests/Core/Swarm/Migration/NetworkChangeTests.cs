using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Swarm.Migration;

public sealed class NetworkChangeTests
{
    private readonly CatalogueRig _node = new();

    [Fact]
    public void Successor_With2000Models_KeepsDatesCopiesAndWithdrawalAuthority()
    {
        var entries = Enumerable.Range(0, 2004).Select(CatalogueRig.CreateEntry).ToList();
        foreach (var entry in entries.Skip(4)) _node.Catalogue(TestRecords.Founder, entry);
        _node.ChangeCharter(c => c with { Curators = [TestRecords.Curator(TestRecords.Bob, "", 0, entries[0].Bytes)] });
        _node.Catalogue(TestRecords.Bob, entries[0] with { Copies = 7 });
        _node.Catalogue(TestRecords.Bob, entries[1]);
        _node.Catalogue(TestRecords.Bob, entries[2] with { Active = false });
        _node.Catalogue(TestRecords.Founder, entries[3] with { Active = false });
        _node.Advance(100 * TestRecords.Day);

        var successor = CreateSuccessor();

        Assert.Equal(2001, successor.View!.Models.Length);
        Assert.Equal(Summarize(_node.Core), Summarize(successor));
        Assert.Null(successor.FindEntryRecord(entries[1].ModelId));
        Assert.False(successor.FindWithdrawal(entries[2].ModelId)!.ByFounder);
        Assert.True(successor.FindWithdrawal(entries[3].ModelId)!.ByFounder);
    }

    [Fact]
    public void ChangeToSubnetRule_PutsOnlyLaterMembersOnProbation()
    {
        var bench = _node.Bench;
        bench.Handle(new CoreInput.RecordPublishRequested(bench.NodeRecord(2, 1, CoreRig.GetPeerAddress(2))));
        _node.Advance(2 * TimingProfile.Drill.SettleMs);
        _node.ChangeCharter(
            charter => charter with { Policy = charter.Policy with { Domains = FailureDomainRule.Subnet } });
        bench.Handle(new CoreInput.RecordPublishRequested(bench.NodeRecord(3, 1, CoreRig.GetPeerAddress(3))));

        var nodes = _node.Core.View!.Nodes;
        Assert.False(nodes[new SimKey(7, 2).Id].IsOnProbation(bench.Now));
        Assert.True(nodes[new SimKey(7, 3).Id].IsOnProbation(bench.Now));
    }

    [Fact]
    public void MemberThatLeaves_DisappearsImmediately_WithItsProposals_AndCanReturn()
    {
        var (bob, entry) = (TestRecords.Bob, CatalogueRig.CreateEntry(0));
        void Announce(long ttlMs)
        {
            _node.Publish(bob, RecordKind.Node, [], new V1.Node(), ttlMs);
            _node.Publish(
                bob, RecordKind.Proposal, entry.ModelId.ToArray(), RecordBodyCodec.MapProposal(entry, ""), ttlMs);
        }
        Announce(TimingProfile.Drill.LeaseTtlMs);

        Announce(GossipRecordSet.RetractionTtlMs);
        Assert.DoesNotContain(bob.Id, _node.Core.View!.Nodes.Keys);
        Assert.Empty(_node.Core.Proposals);

        Announce(TimingProfile.Drill.LeaseTtlMs);
        _node.Advance(TimingProfile.Drill.LeaseTtlMs / 2);
        Assert.Contains(bob.Id, _node.Core.View!.Nodes.Keys);
        Assert.Single(_node.Core.Proposals);
    }

    private static IEnumerable<(string, int, long, long)> Summarize(SwarmCore core) =>
        core.View!.Models.Select(model => (model.Entry.Model, model.Entry.Copies, model.AddedMs, model.ChangedMs));

    private SwarmCore CreateSuccessor()
    {
        var (founder, now) = (new SimKey(7, 9), _node.Bench.Now);
        var network = new NetworkId(founder.Id.Hash);
        var charter = new UnsignedRecord(
            RecordKind.Charter, default, RecordBodyCodec.MapCharter("next", _node.Core.Charter!.Policy),
            GossipRecordSet.CatalogueTtlMs);
        var records = UnsignedRecord.SignAll(
            [charter, .. CrossNetworkCatalogueCopier.Draft(_node.Core)], founder, network, (ulong)now.UnixMs,
            now.UnixMs);
        var core = new SwarmCore(
            new SwarmCoreDependencies(network, TestRecords.Alice, TestRecords.Alice, new SimDisk(1), 1, new byte[32]),
            now);
        core.Handle(new CoreInput.RecordsRestored([.. records.Select(record => record.Bytes)]), now);
        return core;
    }
}
