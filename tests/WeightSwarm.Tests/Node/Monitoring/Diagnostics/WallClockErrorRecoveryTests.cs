using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

/// <summary>A node that starts with a wrong clock, with production timings.</summary>
public sealed class WallClockErrorRecoveryTests
{
    private readonly SimDisk _disk = new(0);

    [Theory]
    [InlineData(Hour, true)]
    [InlineData(3650 * Day, true)]
    [InlineData(3650 * Day, false)]
    [InlineData(-14 * Day, true)]
    public void AfterTheClockIsCorrected_PeersAcceptTheNodeAgain(long offMs, bool hasPeer)
    {
        var earlier = OwnRecord(Start(0));
        var peer = new GossipRecordSet(Network, Bob);
        peer.Offer(earlier, Now);
        var node = Start(offMs, earlier);
        SessionId? session = hasPeer ? node.OpenLink(2) : null;

        node.SetClock(Now.UnixMs + Minute);
        if (session is { } open) Confirm(node, open);
        node.Ticks(1000);

        Assert.Equal(AddRecordResult.Accepted, peer.Offer(OwnRecord(node), node.Now));
        Assert.InRange((long)RecordBodyCodec.ReadNode(OwnRecord(node)).StartedMs, 1, node.Now.UnixMs);
    }

    [Fact]
    public void SettingTheClock_AsksPeersForTheirTimeImmediately_AndTheReplyConfirmsIt()
    {
        var node = Start(-14 * Day);
        var session = node.OpenLink(2);
        node.Ticks(2000);

        node.SetClock(Now.UnixMs + Minute);
        var ping = Assert.Single(CoreRig.GetFramesTo(node.Ticks(100), session), frame => frame.Ping is not null).Ping;
        node.Frame(session, new V1.Frame { Pong = new V1.Pong { Nonce = ping.Nonce, UnixMs = ping.UnixMs } });

        Assert.True(node.Core.IsClockConfirmed);
    }

    [Fact]
    public void Restart_AfterARunWithTheClockAhead_PublishesValidRecords()
    {
        var node = Start(0, OwnRecord(Start(365 * Day)));
        Assert.Equal(AddRecordResult.Accepted, new GossipRecordSet(Network, Bob).Offer(OwnRecord(node), node.Now));
        Assert.Empty(CheckSelf(node.Core));
    }

    [Fact]
    public void BootInThePast_KeepsTheCatalogue_AndIsReportedWithoutPeers_UntilTheClockIsSet()
    {
        var node = Start(-14 * Day, Entry(Founder, "org/model"));
        Assert.Single(node.Core.View!.Models);
        Assert.Equal(DiagnosticKinds.ClockWrong, Assert.Single(CheckSelf(node.Core)).Kind);

        node.SetClock(Now.UnixMs + Minute);
        // A peer returns a record from the node's previous run, dated after the start of this run.
        node.Frame(node.OpenLink(2), CoreRig.Push(NodeRecord(Alice, (ulong)Now.UnixMs, Now.UnixMs)));
        Assert.Empty(CheckSelf(node.Core));
    }

    [Fact]
    public void FutureDatedEntry_IsReplacedByALowerNumber_OnlyOnceTheClockIsConfirmed()
    {
        var (entry, aheadMs) = (EntryValue("org/misdated"), Now.UnixMs + 365 * Day);
        var node = Start(0, CreateSigned(
            Founder, RecordKind.Entry, entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(entry), Day, (ulong)aheadMs,
            aheadMs));
        var (session, push) = (node.OpenLink(2), CoreRig.Push(Entry(Founder, "org/redated")));
        node.Frame(session, push);
        Assert.Equal("org/misdated", node.Core.View!.Models.Single().Entry.Model);
        Confirm(node, session);
        node.Frame(session, push);
        Assert.Equal("org/redated", node.Core.View!.Models.Single().Entry.Model);
    }

    private CoreRig Start(long offMs, params Record[] stored)
    {
        var node = new CoreRig(drill: false, disk: _disk, clockOffsetMs: offMs);
        node.Handle(
            new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo([], "", "", false, "", node.Now.UnixMs)));
        node.Handle(
            new CoreInput.RecordsRestored(
                [Charter(Founder, ReplicationPolicy.Default).Bytes, .. stored.Select(r => r.Bytes)]));
        node.Ticks(1000);
        return node;
    }

    private static void Confirm(CoreRig node, SessionId session) => node.ReportClock(session, node.Now.UnixMs);

    private static Record OwnRecord(CoreRig node) =>
        Assert.Single(node.Core.ListRecords(Alice.Id), r => r.Kind == RecordKind.Node);

    private static IEnumerable<Diagnostic> CheckSelf(SwarmCore core) =>
        new NodeSelfCheckDiagnostics().Check(new DiagnosticSnapshot(core, core.Now));
}
