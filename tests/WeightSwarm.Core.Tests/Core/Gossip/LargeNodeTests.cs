using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Gossip;

/// <summary>Gossip with a node that holds thousands of models, with the default timers.</summary>
public sealed class LargeNodeTests
{
    private static readonly ReplicationPolicy _policy =
        ReplicationPolicy.Default with { Domains = FailureDomainRule.Node, Copies = 1 };

    private static Hash256 Model(int number) => Hash256.Compute(BitConverter.GetBytes(number));

    private static Record CreateEntry(int number) => TestRecords.CreateSigned(
        TestRecords.Founder, RecordKind.Entry, Model(number).ToArray(),
        RecordBodyCodec.MapEntry(TestRecords.EntryValue($"org/m{number}") with { ModelId = Model(number) }));

    private static CoreInput.HeldSlicesReported Hold(int number) => new(Model(number), SliceSet.All(4), InPlace: false);

    private static CoreRig CreateRig()
    {
        var rig = new CoreRig(drill: false);
        rig.Publish(_policy);
        return rig;
    }

    private static List<CoreOutput> Advance(CoreRig rig, SessionId session, int seconds)
    {
        List<CoreOutput> outputs = [];
        for (var i = 0; i < seconds; i++)
        {
            rig.Wait(1_000);
            rig.ReportClock(session, rig.Now.UnixMs);
            outputs.AddRange(rig.Handle(new CoreInput.Tick()));
        }
        return outputs;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("takes", "medium")]
    public void TwentyThousandModels_ReachTwoPeersWithinAMinute_WithoutAViolation(bool connectsFirst)
    {
        const int Models = 20_000;
        var swarm = new MixedSwarm();
        MixedSwarm.Node[] nodes = [swarm.Add(false), swarm.Add(false), swarm.Add(false)];
        foreach (var node in nodes) swarm.Publish(node, TestRecords.Charter(TestRecords.Founder, _policy));
        swarm.Connect(nodes[2], nodes[1]);
        if (connectsFirst) swarm.Connect(nodes[1], nodes[0]);
        swarm.Advance(3_000);
        for (var i = 0; i < Models; i++)
        {
            swarm.Publish(nodes[0], CreateEntry(i));
            swarm.Handle(nodes[0], Hold(i));
        }
        swarm.Advance(100);

        if (!connectsFirst) swarm.Connect(nodes[1], nodes[0]);
        swarm.Advance(60_000);

        Assert.All(nodes, node => Assert.Empty(node.Core.Violations));
        Assert.All(nodes, node => Assert.Equal(Models, node.Core.View!.Models.Count(m => m.Holders.Length == 1)));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(40, 1)]
    [InlineData(60, 10)]
    public void Restart_SignsOnlyChangedOrExpiringHoldings_AndRenewsTheOthers(int hoursOff, int expected)
    {
        var first = CreateRig();
        for (var i = 0; i < 10; i++) first.Handle(Hold(i));
        first.Ticks(100);
        var next = new CoreRig(drill: false, clockOffsetMs: hoursOff * TestRecords.Hour);
        next.Handle(new CoreInput.RecordsRestored([.. first.Core.Records.Select(record => record.Bytes)]));

        for (var i = 1; i < 10; i++) next.Handle(Hold(i));
        next.Handle(new CoreInput.StartupLoadCompleted());

        Assert.Equal(
            expected,
            next.Ticks(200).Count(o => o is CoreOutput.SaveRecordRequest { Record.Kind: RecordKind.Holding }));
        for (var hour = 0; hour < 200; hour++)
        {
            next.Wait(TestRecords.Hour);
            Assert.DoesNotContain(next.Ticks(100), o => o is CoreOutput.DeleteRecordRequest);
        }
    }

    [Fact]
    public void AnnouncedRecords_ThatArriveLate_AreNoBrokenPromises()
    {
        var rig = CreateRig();
        var (session, entries) = (rig.OpenLink(2), Enumerable.Range(0, 2_000).Select(CreateEntry).ToList());
        foreach (var ids in entries.Select(entry => entry.Id.Prefix).Chunk(1_000))
            rig.Frame(session, new V1.Frame { IHave = new V1.IHave { Ids = { ids } } });

        Advance(rig, session, 30);
        foreach (var batch in entries.Chunk(100)) rig.Frame(session, CoreRig.Push(batch));
        Advance(rig, session, 180);

        Assert.Empty(rig.Core.Violations);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void FloodOfHoldings_InALargeCatalogue_IsStillBanned(bool isCatalogued)
    {
        var rig = CreateRig();
        for (var i = 0; i < 500; i++) rig.Handle(new CoreInput.RecordPublishRequested(CreateEntry(i)));
        var session = rig.OpenLink(2);
        var flood = Enumerable.Range(1_000, 20_000).Select(i => TestRecords.CreateSigned(
            TestRecords.Bob, RecordKind.Holding, Model(isCatalogued ? 0 : i).ToArray(), new V1.Holding(),
            seq: (ulong)i));

        foreach (var batch in flood.Chunk(100).TakeWhile(_ => !rig.Core.Bans.Any()))
            rig.Frame(session, CoreRig.Push(batch));

        Assert.Single(rig.Core.Bans);
        Assert.InRange(rig.Core.Records.Count(record => record.Kind == RecordKind.Holding), 1, 4_096);
    }
}
