using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;
using static WeightSwarm.Tests.Core.Gossip.CoreRig;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Gossip;

/// <summary>
/// A record that depends on a renewal is always sent with it. Drill timings: 30 s leases, 5 s clock skew.
/// </summary>
public sealed class RenewalPushTests
{
    private static readonly SimKey _author = new(7, 9);

    private readonly CoreRig _bench = new();
    private readonly Record _node, _holding, _renewal, _fresh;

    public RenewalPushTests()
    {
        var (now, old) = (_bench.Now.UnixMs, _bench.Now.UnixMs - 40_000);
        _node = CreateRecord(RecordKind.Node, [], new V1.Node { FreeBytes = 9 }, old);
        _holding = CreateRecord(RecordKind.Holding, Hash256.Compute("a"u8).ToArray(), new V1.Holding(), old);
        _fresh = CreateRecord(RecordKind.Holding, Hash256.Compute("b"u8).ToArray(), new V1.Holding(), now);
        _renewal = CreateRecord(
            RecordKind.Renewal, [], LeaseRenewalCodec.Write([_node.Id.Prefix, _holding.Id.Prefix]), now - 6_000);
    }

    private static Record CreateRecord(RecordKind kind, byte[] subject, IMessage body, long issuedMs) =>
        TestRecords.CreateSigned(_author, kind, subject, body, 30_000, (ulong)issuedMs, issuedMs);

    private void ReceiveAllRecords()
    {
        var from = _bench.OpenEstablished(30);
        _bench.Frame(from, Push(_renewal, _node, _holding, _fresh));
        Assert.All(new[] { _renewal, _node, _holding, _fresh }, r => Assert.Contains(r.Id, Ids(_bench.Core.Records)));
    }

    private static IEnumerable<Hash256> Ids(IEnumerable<Record> records) => records.Select(r => r.Id);

    private static V1.Frame Want(params Record[] records) =>
        new() { Want = new V1.Want { Ids = ByteString.CopyFrom([.. records.SelectMany(r => r.Id.ToArray())]) } };

    private static IEnumerable<Hash256> GetPushedIds(IEnumerable<CoreOutput> outputs, SessionId to) =>
        GetFramesTo(outputs, to)
        .Where(f => f.Push is not null).SelectMany(f => f.Push.Envelopes)
        .Select(e => RecordEnvelopeCodec.Read(e.Memory, TestRecords.Network)!.Id);

    [Fact]
    public void Push_RenewedRecord_IsAcceptedOnlyAfterItsRenewal()
    {
        var from = _bench.OpenLink(2);
        Assert.Empty(_bench.Frame(from, Push(_node)).OfType<CoreOutput.SaveRecordRequest>());
        Assert.Equal(2, _bench.Frame(from, Push(_renewal, _node)).OfType<CoreOutput.SaveRecordRequest>().Count());
        Assert.True(_bench.Core.Nodes.ContainsKey(_author.Id));
    }

    [Fact]
    public void Push_RenewedRecord_IsAnnouncedButNotForwarded()
    {
        var (from, eager) = (_bench.OpenLink(2), _bench.OpenLink(3));
        // Until a new link's second reconciliation ends, incoming records are left to reconciliation.
        _bench.Ticks(2_400);
        foreach (var link in new[] { from, eager }) _bench.Frame(link, new V1.Frame { Ping = new V1.Ping() });
        List<CoreOutput> outputs = [.. _bench.Frame(from, Push(_renewal, _node)), .. _bench.Ticks(500)];
        Assert.Empty(GetPushedIds(outputs, eager));
        Assert.Equal(
            new[] { _renewal.Id.Prefix, _node.Id.Prefix }.Order(),
            GetFramesTo(outputs, eager).Where(f => f.IHave is not null).SelectMany(f => f.IHave.Ids).Order());
    }

    [Fact]
    public void Want_RenewedRecords_SendsTheRenewalFirstAndOnce()
    {
        ReceiveAllRecords();
        var to = _bench.OpenEstablished(3);
        Assert.Equal(
            [_renewal.Id, _node.Id, _holding.Id, _fresh.Id],
            GetPushedIds(_bench.Frame(to, Want(_node, _holding, _fresh)), to));
        // The renewal was just sent, so the first request is ignored. A second one means that the peer lacks it.
        Assert.Empty(GetPushedIds(_bench.Frame(to, Want(_renewal)), to));
        Assert.Equal([_renewal.Id], GetPushedIds(_bench.Frame(to, Want(_renewal)), to));
        Assert.Equal([_holding.Id], GetPushedIds(_bench.Frame(to, Want(_holding)), to));
    }

    [Fact]
    public void Want_RepeatedLater_ResendsTheRenewal()
    {
        ReceiveAllRecords();
        var to = _bench.OpenEstablished(3);
        _bench.Frame(to, Want(_node));
        _bench.Wait(TimingProfile.Drill.ReconcileMs / 2);
        Assert.Equal([_renewal.Id, _node.Id], GetPushedIds(_bench.Frame(to, Want(_node)), to));
    }

    [Fact]
    public void Want_UnexpiredRecord_SendsNoRenewal()
    {
        ReceiveAllRecords();
        var to = _bench.OpenEstablished(3);
        Assert.Equal([_fresh.Id], GetPushedIds(_bench.Frame(to, Want(_fresh)), to));
    }

    [Fact]
    public void Graft_RenewedRecord_SendsTheRenewalFirst()
    {
        ReceiveAllRecords();
        var to = _bench.OpenLink(3);
        var graft = new V1.Frame { Graft = new V1.Graft { Ids = { _holding.Id.Prefix } } };
        Assert.Equal([_renewal.Id, _holding.Id], GetPushedIds(_bench.Frame(to, graft), to));
    }

    [Fact]
    public void Reconcile_WithEmptyPeer_PushesTheRenewalFirstAndOnce()
    {
        ReceiveAllRecords();
        _bench.Ticks(2_000);
        var to = _bench.OpenEstablished(3);
        var open = new RecordSetReconciler(new RecordReconciliationIndex())
            .Start(7, RangeFingerprintKey.DeriveSalt(new byte[32], 1));
        var pushed = GetPushedIds(_bench.Frame(to, new V1.Frame { Reconcile = open }), to).ToList();
        Assert.Equal(pushed.Distinct().Count(), pushed.Count);
        Assert.All(new[] { _node, _holding }, r =>
            Assert.InRange(pushed.IndexOf(r.Id), pushed.IndexOf(_renewal.Id) + 1, pushed.Count));
        Assert.Contains(_fresh.Id, pushed);
    }

    [Fact]
    public void RecordsRestored_InAnyOrder_KeepsRenewedRecords()
    {
        _bench.Handle(new CoreInput.RecordsRestored([_holding.Bytes, _node.Bytes, _fresh.Bytes, _renewal.Bytes]));
        Assert.All(
            new[] { _holding, _node, _fresh, _renewal }, r => Assert.Contains(r.Id, Ids(_bench.Core.Records)));
    }

    /// <summary>Like any record, a renewal shows that its author was alive when it was signed.</summary>
    [Fact]
    public void Renewal_ForNodeRecord_KeepsTheNodeAMember()
    {
        var from = _bench.OpenLink(2);
        var node = _bench.NodeRecord(9, 1, GetPeerAddress(9));
        _bench.Frame(from, Push(node));
        for (var round = 1; round <= 6; round++)
        {
            _bench.Ticks(20_000);
            var now = _bench.Now.UnixMs;
            _bench.Frame(_bench.OpenEstablished(40 + round), Push(
                CreateRecord(RecordKind.Renewal, [], LeaseRenewalCodec.Write([node.Id.Prefix]), now)));
            Assert.True(_bench.Core.Nodes.ContainsKey(_author.Id), $"after renewal {round}");
        }
        _bench.Ticks(36_000);
        Assert.False(_bench.Core.Nodes.ContainsKey(_author.Id));
    }
}
