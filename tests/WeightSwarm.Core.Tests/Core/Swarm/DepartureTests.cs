using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Swarm;

public sealed class DepartureTests
{
    private readonly MemberRig _net = new();

    [Fact]
    public void NodeThatLeft_KeepsItsName_AfterItsRecordExpires_AndAfterARestart()
    {
        var (node, departure) = (MemberRig.Key(2).Id, CreateDeparture(2));
        _net.JoinServer(2, "45.2.1.2");
        _net.Receive(departure);

        Assert.DoesNotContain(departure.Id, ListDeleted(_net.TickAfter(TestRecords.Hour)));
        Assert.Null(_net.Core.FindRecord(departure.Key));
        Assert.Null(_net.Find(2));
        Assert.Equal("node-2", _net.Core.Status.GetName(node));

        var restarted = new MemberRig(clockOffsetMs: TestRecords.Day);
        restarted.Receive(departure);
        Assert.Null(restarted.Find(2));
        Assert.Equal("node-2", restarted.Core.Departed[node]);

        restarted.JoinServer(2, "45.2.1.2");
        Assert.Empty(restarted.Core.Departed);
    }

    [Fact]
    public void OldestDepartures_AreForgotten_UnlessTheirNodesHaveReturned()
    {
        var (forgotten, returned) = (CreateDeparture(2), CreateDeparture(3));
        _net.Receive(forgotten, returned);
        _net.TickAfter(TestRecords.Hour);
        _net.JoinServer(3, "45.3.1.2");
        _net.Receive(Enumerable.Range(100, LapsedRecordKeeper.MaxDepartures).Select(CreateDeparture));

        var deleted = ListDeleted(_net.TickAfter(TestRecords.Hour));

        Assert.Contains(forgotten.Id, deleted);
        Assert.DoesNotContain(returned.Id, deleted);
        Assert.Equal(LapsedRecordKeeper.MaxDepartures, _net.Core.Departed.Count);
        Assert.NotNull(_net.Find(3));
    }

    private static List<Hash256> ListDeleted(IEnumerable<CoreOutput> outputs) =>
        [.. outputs.OfType<CoreOutput.DeleteRecordRequest>().Select(request => request.Record.Id)];

    private Record CreateDeparture(int member) => TestRecords.CreateSigned(
        MemberRig.Key(member), RecordKind.Node, [], new V1.Node { Name = $"node-{member}" },
        GossipRecordSet.RetractionTtlMs, seq: 1_000, _net.Rig.Now.UnixMs);
}
