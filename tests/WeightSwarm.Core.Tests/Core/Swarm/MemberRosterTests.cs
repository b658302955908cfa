using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Planning;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Swarm;

public sealed class MemberRosterTests
{
    private static readonly SimKey _curator = MemberRig.Key(50);

    private readonly MemberRig _net = new(clockOffsetMs: 0, TestRecords.Curator(_curator, "org/"));

    public MemberRosterTests()
    {
        for (var member = 2; member <= 4; member++) _net.JoinServer(member, $"45.{member}.1.2");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Block_StopsCopiesClaimsAndProposalsCounting_UntilItIsUndone(bool byFounder)
    {
        var model = _net.Health.Entry.ModelId;
        _net.Receive(
            _net.Sign(MemberRig.Key(3), RecordKind.Holding, model.ToArray(), new V1.Holding()),
            _net.Sign(MemberRig.Key(3), RecordKind.Claim, RecordBodyCodec.CreateSliceSubject(model, 0), new V1.Claim()),
            Propose(2, 0));
        Assert.Equal((2, 2, 1, 1), Count());

        Block(2, 3);
        Assert.Equal((1, 1, 0, 0), Count());

        Block();
        Assert.Equal((2, 2, 1, 1), Count());

        (int, int, int, int) Count() => (
            _net.Health.Counted, _net.Reliable,
            new SliceReplicaCounter(_net.Core.View!, _net.Rig.Now).Count(_net.Core.View!.Models[0], 0).Claims,
            _net.Core.Proposals.Count);

        void Block(params int[] members)
        {
            if (byFounder) _net.List(TestRecords.Founder, [], members);
            else _net.Rig.Handle(new CoreInput.BlocksChanged([.. members.Select(m => MemberRig.Key(m).Id)]));
        }
    }

    [Fact]
    public void OnlyTheFounderBlocks_AndOnlyCuratorsApprove()
    {
        _net.List(_curator, [2], [3]);
        _net.List(MemberRig.Key(4), [4], [2]);

        Assert.Equal([MemberRig.Key(2).Id], _net.Core.Roster.Listed.Approved);
        Assert.Empty(_net.Core.Roster.Listed.Blocked);
    }

    [Fact]
    public void Approval_CountsOnlyApprovedMembers_AndOutlivesItsLease()
    {
        _net.SetRules(approval: true, TestRecords.Curator(_curator, "org/"));
        Assert.Equal((0, 0, ModelLossRisk.Critical), (_net.Health.Counted, _net.Reliable, _net.Health.Risk));

        _net.List(_curator, [2, 3], []);
        _net.List(TestRecords.Founder, [4], [3]);
        Assert.Equal((2, 2), (_net.Health.Counted, _net.Reliable));

        _net.SetRules(approval: true);
        Assert.Equal(1, _net.Health.Counted);

        _net.TickAfter(1000 * TestRecords.Day);
        Assert.True(_net.Core.Roster.IsApproved(MemberRig.Key(4).Id));
        Assert.True(_net.Core.Roster.IsBlocked(MemberRig.Key(3).Id));
    }

    [Fact]
    public void Approval_EndsProbation_UntilItIsWithdrawn()
    {
        _net.Rig.Wait(TestRecords.Day + TestRecords.Hour);
        _net.JoinServer(5, "45.5.1.2");

        _net.List(_curator, [5], []);
        Assert.False(_net.Find(5)!.IsOnProbation(_net.Rig.Now));

        _net.List(_curator, [], []);
        Assert.True(_net.Find(5)!.IsOnProbation(_net.Rig.Now));
    }

    [Theory]
    [InlineData("block")]
    [InlineData("local block")]
    [InlineData("unapprove")]
    [InlineData("approval on")]
    public void ExcludingMembers_IsNoMassOutage(string change)
    {
        int[] members = [.. Enumerable.Range(10, 20)];
        _net.Rig.Wait(TestRecords.Day + TestRecords.Hour);
        foreach (var member in members) _net.JoinServer(member, $"45.{member}.1.2");
        _net.List(TestRecords.Founder, members[..8], []);
        _net.TickAfter(1000);

        if (change == "block") _net.List(TestRecords.Founder, members[..8], members[..5]);
        else if (change == "unapprove") _net.List(TestRecords.Founder, [], []);
        else if (change == "approval on") _net.SetRules(approval: true);
        else _net.Rig.Handle(new CoreInput.BlocksChanged([.. members[..5].Select(m => MemberRig.Key(m).Id)]));
        _net.TickAfter(61_000);

        Assert.Equal(_net.Core.View!.Version, _net.Core.Plan.ViewVersion);
        Assert.False(_net.Core.CircuitBreakerOpen);
    }

    [Fact]
    public void Block_FreesAPlaceInAFullSubnet()
    {
        for (var member = 10; member <= 18; member++)
        {
            _net.Rig.Wait(1);
            _net.JoinServer(member, $"45.66.1.{member}");
        }
        Assert.Null(_net.Find(18));

        _net.List(TestRecords.Founder, [], [10]);

        Assert.True(_net.Find(18)!.IsCounted);
    }

    [Fact]
    public void BlockedNode_TrimsNothing()
    {
        for (var member = 5; member <= 12; member++) _net.JoinServer(member, $"45.{member}.1.2");
        _net.Join(1, "45.1.1.2");

        _net.List(TestRecords.Founder, [], [1]);

        var finder = new PeerReplicaFinder(_net.Core.View!, _net.Core.Self, _net.Rig.Now);
        Assert.False(finder.IsSurplus(_net.Health.Entry.ModelId, 0));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void FloodOfProposals_IsBounded_AndDisplacesOnlyItself(bool areMembers)
    {
        _net.Receive(Enumerable.Range(0, 16).Select(number => Propose(2, number)));
        for (var member = 10; member < 30 && areMembers; member++)
        {
            _net.Connect(member, "45.66.1.2");
            _net.Join(member, $"45.{member}.1.2:6890");
        }
        var flood = Enumerable.Range(0, 320).Select(number => Propose(10 + number % 20, number)).ToList();

        _net.Receive(flood);
        _net.Receive(Propose(3, 0));

        Assert.Equal(CatalogueProposal.MaxPerNetwork, _net.Core.Proposals.Count);
        Assert.Equal(16, _net.Core.Proposals.Count(p => p.Proposer == MemberRig.Key(2).Id));
        Assert.Single(_net.Core.Proposals, p => p.Proposer == MemberRig.Key(3).Id);
        // Otherwise peers would keep replacing each other's proposals.
        Assert.Empty(_net.Rig.Handle(new CoreInput.RecordsRestored([.. flood.Select(record => record.Bytes)]))
            .OfType<CoreOutput.DeleteRecordRequest>());
    }

    [Fact]
    public void FullPage_FitsInARecord()
    {
        var list = new MemberList([.. Enumerable.Range(0, MemberList.MaxPerPage).Select(SwarmFixture.Id)], []);
        using var key = new EcdsaKey();

        var record = RecordEnvelopeCodec.Write(
            key, TestRecords.Network, RecordKind.MemberList, [0], list.Write(0), 1UL << 50, 1L << 50, TestRecords.Day);

        Assert.Equal(MemberList.MaxPerPage, MemberList.Read([record], key.Id).Approved.Count);
    }

    [Fact]
    public void CuratorsFullList_LeavesTheFounderRoomToBlock()
    {
        var list = new MemberList([], [SwarmFixture.Id(1000)])
            .Inherit(Enumerable.Range(0, MemberList.MaxPerPage).Select(SwarmFixture.Id));

        Assert.Equal((300, 1), (list.Count(0), list.Blocked.Count));
    }

    private Record Propose(int member, int number)
    {
        var id = MemberRig.Key(member * 1000 + number).Id.Hash;
        var entry = TestRecords.EntryValue($"org/m{number}") with { ModelId = id };
        return _net.Sign(
            MemberRig.Key(member), RecordKind.Proposal, id.ToArray(), RecordBodyCodec.MapProposal(entry, ""));
    }
}
