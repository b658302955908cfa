using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Cluster.Locations;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Swarm;

/// <summary>A core with default rules and one model. Members are numbered from 2, and all hold the model.</summary>
internal sealed class MemberRig
{
    public const int FounderNode = 99;

    private ulong _seq = 10;
    private long _session;

    public MemberRig(long clockOffsetMs = 0, params Curator[] curators)
    {
        Rig = new CoreRig(drill: false, clockOffsetMs: clockOffsetMs);
        SetRules(approval: false, curators);
        Receive(TestRecords.Entry(TestRecords.Founder, "org/model"));
    }

    public CoreRig Rig { get; }

    public SwarmCore Core => Rig.Core;

    public ModelHealth Health => ModelHealthReport.FromView(Core.View!, Rig.Now).Models[0];

    /// <summary>The number of other replicas on which this node would rely to delete its own.</summary>
    public int Reliable => ReleaseProcedure.CountAvailable(
        new PeerReplicaFinder(Core.View!, Core.Self, Rig.Now).Read(Health.Entry.ModelId, 0)!);

    public static SimKey Key(int member) => new(7, member);

    public void SetRules(bool approval, params Curator[] curators) => Receive(Sign(
        TestRecords.Founder, RecordKind.Charter, [], RecordBodyCodec.MapCharter(
            new Charter("test", [.. curators], ReplicationPolicy.Default with { RequiresApproval = approval })
            {
                FounderNode = Key(FounderNode).Id,
            })));

    /// <summary>Adds a member that declares addresses. One without a port cannot be dialled.</summary>
    public void Join(int member, params string[] declared)
    {
        var body = RecordBodyCodec.ReadNode(Rig.NodeRecord(member, 1, [.. declared.Select(IPEndPoint.Parse)]));
        Receive(Sign(Key(member), RecordKind.Node, [], body));
        Receive(Sign(
            Key(member), RecordKind.Holding, Health.Entry.ModelId.ToArray(),
            new V1.Holding { Verified = ByteString.CopyFrom(15) }));
    }

    /// <summary>Adds a member with open ports, which this node has dialled.</summary>
    public void JoinServer(int member, string address)
    {
        Connect(member, address, outbound: true);
        Join(member, $"{address}:6890");
    }

    public void Connect(
        int member, string address, bool outbound = false, bool relayed = false, string dialled = "",
        LanContact? lan = null)
    {
        var session = new SessionId(++_session);
        Rig.Handle(new CoreInput.SessionOpened(session, Key(member).Id, outbound, new(IPAddress.Parse(address), 6890))
        {
            IsRelayed = relayed,
            Lan = lan,
        });
        var hello = CoreRig.Hello();
        if (dialled.Length > 0)
            hello.Hello.ObservedIp = ByteString.CopyFrom(IPAddress.Parse(dialled).GetAddressBytes());
        Rig.Frame(session, hello);
    }

    /// <summary>Delivers the sightings of a witness that accepts connections.</summary>
    public void Report(int witness, params (int Member, string Address)[] seen) => Receive(Sign(
        Key(witness), RecordKind.Sightings, [],
        new SightingReport([.. seen.Select(s => new Sighting(Key(s.Member).Id, IPAddress.Parse(s.Address), 0))], 0)
            .Write(0)));

    public void List(SimKey author, int[] approved, int[] blocked)
    {
        var list = new MemberList([.. approved.Select(m => Key(m).Id)], [.. blocked.Select(m => Key(m).Id)]);
        for (byte page = 0; page < MemberList.Pages; page++)
            Receive(Sign(author, RecordKind.MemberList, [page], list.Write(page)));
    }

    public NodeView? Find(int member) => Core.View!.Nodes.GetValueOrDefault(Key(member).Id);

    public Record Sign(SimKey key, RecordKind kind, byte[] subject, IMessage body) =>
        TestRecords.CreateSigned(key, kind, subject, body, 3 * TestRecords.Day, ++_seq, Rig.Now.UnixMs);

    public void Receive(params IEnumerable<Record> records) =>
        Rig.Handle(new CoreInput.RecordsRestored([.. records.Select(record => record.Bytes)]));

    public IReadOnlyList<CoreOutput> TickAfter(long ms)
    {
        Rig.Wait(ms);
        return Rig.Handle(new CoreInput.Tick());
    }
}
