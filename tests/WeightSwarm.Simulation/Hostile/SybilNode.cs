using Google.Protobuf;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.V1;
using RecordKind = WeightSwarm.Core.Protocol.Records.RecordKind;

namespace WeightSwarm.Simulation.Hostile;

/// <summary>
/// One of an attacker's many nodes. It dials, handshakes, accepts links and responds to probes like any node, so
/// nothing it sends is invalid. But it forwards nothing, ignores reconciliation, and publishes whatever the attacker
/// wants.
/// </summary>
internal sealed class SybilNode : IHostile
{
    private const int GossipPort = 7000, RecordsPerPush = 64;

    private readonly SimWorld _world;
    private readonly SimKey _key;
    private readonly SortedDictionary<SessionId, bool> _open = [];
    private readonly SortedDictionary<RecordKey, Core.Protocol.Records.Record> _published = [];
    private ulong _seq;

    public SybilNode(SimWorld world, int number)
    {
        (_world, Number, _key) = (world, number, new SimKey(world.Seed, number));
        world.Nodes[number].Hostile = this;
    }

    public int Number { get; }
    public Core.Common.Identity.NodeId Id => _key.Id;
    private long UnixMs => SimWorld.EpochUnixMs + _world.NowMs;

    /// <summary>Connects to an honest node.</summary>
    public void Dial(int honest) => _world.Net.Dial(Number, _world.Net.GetAddress(honest), null);

    /// <summary>Signs a record and pushes it on all current and future streams.</summary>
    public void Publish(RecordKind kind, byte[] subject, IMessage body, long ttlMs)
    {
        _seq = Math.Max(_seq + 1, (ulong)UnixMs);
        var record = RecordEnvelopeCodec.Write(_key, _world.Network, kind, subject, body, _seq, UnixMs, ttlMs);
        _published[record.Key] = record;
        foreach (var session in _open.Keys) Push(session, [record]);
    }

    /// <summary>Renews its node record and holdings.</summary>
    public void RenewRecords()
    {
        PublishNode();
        foreach (var old in _published.Values.Where(r => r.Kind == RecordKind.Holding).ToList())
            Publish(old.Kind, old.Subject.ToArray(), RecordBodyCodec.ReadHolding(old), _world.Timings.LeaseTtlMs);
    }

    /// <summary>Publishes a node record with ample free space.</summary>
    public void PublishNode() => Publish(RecordKind.Node, [], new V1.Node
    {
        DonatedBytes = 1UL << 40,
        FreeBytes = 1UL << 40,
        Version = "sim",
        StartedMs = (ulong)SimWorld.EpochUnixMs,
        Endpoints =
        {
            new Endpoint
            {
                Ip = ByteString.CopyFrom(_world.Net.GetAddress(Number).Address.GetAddressBytes()),
                GossipPort = GossipPort,
                TorrentPort = 7001,
            },
        },
    }, _world.Timings.LeaseTtlMs);

    /// <summary>Publishes a holding for the whole model, which it really stores until it vanishes.</summary>
    public void PublishHolding(Core.Content.Models.CatalogueEntry entry)
    {
        var disk = _world.Nodes[Number].Disk;
        disk.QuotaBytes = 1L << 50;
        for (var slice = 0; slice < entry.Slices; slice++)
            if (!disk.Has(entry.ModelId, slice))
                disk.Intact.Add((entry.ModelId, slice), 1);
        Publish(RecordKind.Holding, entry.ModelId.ToArray(),
            new Holding { Verified = ByteString.CopyFrom(SliceSet.All(entry.Slices).ToBitmap()) },
            _world.Timings.LeaseTtlMs);
    }

    /// <summary>Publishes a claim with a score that outranks all others.</summary>
    public void PublishClaim(
        Core.Content.Models.CatalogueEntry entry, int slice, int percent, SliceProgressMap? parts = null) =>
        Publish(
        RecordKind.Claim, RecordBodyCodec.CreateSliceSubject(entry.ModelId, slice), new Claim
        {
            Score = (ulong)Number,
            ProgressPercent = (uint)percent,
            ClaimedMs = (ulong)UnixMs,
            Parts = ByteString.CopyFrom((parts ?? SliceProgressMap.Empty).ToArray()),
        }, _world.Timings.BelowTarget.ClaimTtlMs);

    /// <summary>Reports a node as down, regardless of its real state.</summary>
    public void ReportDown(Core.Common.Identity.NodeId subject) => Publish(
        RecordKind.Observation, subject.Hash.ToArray(), new Observation { Down = true, SinceMs = (ulong)UnixMs },
        24 * 3_600_000);

    public void OnConnectionEvent(CoreInput input)
    {
        if (input is CoreInput.SessionOpened opened) Handshake(opened);
        else if (input is CoreInput.SessionClosed closed) _open.Remove(closed.Session);
    }

    public void OnFrame(SessionId session, Frame frame)
    {
        if (frame.KindCase == Frame.KindOneofCase.Ping)
            Send(session, new Frame { Pong = new Pong { Nonce = frame.Ping.Nonce, UnixMs = (ulong)UnixMs } });
        else if (frame.KindCase == Frame.KindOneofCase.Neighbour && frame.Neighbour.Active && !_open[session])
            Link(session);
        else if (frame.KindCase == Frame.KindOneofCase.Close)
            _open.Remove(session);
    }

    private void Handshake(CoreInput.SessionOpened opened)
    {
        _open[opened.Session] = false;
        Send(opened.Session, new Frame
        {
            Hello = new Hello
            {
                NetworkId = ByteString.CopyFrom(_world.Network.Hash.ToArray()),
                Protocol = 1,
                KeepsCommits = true,
                GossipPort = GossipPort,
                ObservedIp = ByteString.CopyFrom(opened.Remote.Address.GetAddressBytes()),
                Version = "sim",
            },
        });
        if (opened.Outbound) Link(opened.Session);
        Push(opened.Session, _published.Values);
    }

    private void Link(SessionId session)
    {
        _open[session] = true;
        Send(session, new Frame { Neighbour = new Neighbour { Active = true, Urgent = true } });
    }

    private void Push(SessionId session, IEnumerable<Core.Protocol.Records.Record> records)
    {
        foreach (var chunk in records.Chunk(RecordsPerPush))
        {
            var push = new Push();
            push.Envelopes.AddRange(chunk.Select(r => UnsafeByteOperations.UnsafeWrap(r.Bytes)));
            Send(session, new Frame { Push = push });
        }
    }

    private void Send(SessionId session, Frame frame) => _world.Net.Send(Number, session, frame);
}
