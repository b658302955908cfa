using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Gossip;

/// <summary>A harness for one core, in which the test acts as its peers, driver and clock.</summary>
internal sealed class CoreRig
{
    private readonly Dictionary<SessionId, ulong> _pingNonces = [];
    private long _lastSession;

    public CoreRig(
        bool drill = true, SimDisk? disk = null, long clockOffsetMs = 0,
        IEnumerable<CoreOutput>? earlierRun = null, long toleratedDelayMs = 0)
    {
        Now = TestRecords.Now with { UnixMs = TestRecords.Now.UnixMs + clockOffsetMs };
        Core = new SwarmCore(new SwarmCoreDependencies(
            TestRecords.Network, TestRecords.Alice, TestRecords.Alice, disk ?? new SimDisk(1L << 40), 1,
            new byte[32])
        {
            ToleratedDelayMs = toleratedDelayMs,
            Times = earlierRun?.OfType<CoreOutput.SaveTimesRequest>().LastOrDefault()?.Times ?? [],
            SurplusTimers = (earlierRun ?? []).OfType<CoreOutput.SaveSurplusTimersRequest>()
                .GroupBy(save => save.Model).ToDictionary(saves => saves.Key, saves => saves.Last().SinceMs),
        }, Now);
        if (drill)
            Publish(
                ReplicationPolicy.Default with
                {
                    Timings = TimingProfile.Drill,
                    Domains = FailureDomainRule.Node,
                    Copies = 2
                });
    }

    public SwarmCore Core { get; }
    public Instant Now { get; private set; }

    /// <summary>
    /// Whether the peers' holdings must pass an audit. Otherwise each is taken to have passed at once.
    /// </summary>
    public bool NeedsFirstAudits { get; init; }

    /// <summary>Sets the wall clock without changing the monotonic clock.</summary>
    public void SetClock(long unixMs) => Now = Now with { UnixMs = unixMs };

    /// <summary>Advances time without ticking the core.</summary>
    public void Wait(long ms) => Now = Now.Plus(ms);

    public IReadOnlyList<CoreOutput> Handle(CoreInput input)
    {
        var outputs = Core.Handle(input, Now);
        foreach (var output in outputs)
            if (output is CoreOutput.SendFrameRequest { Frame.Ping: { } ping } send)
                _pingNonces[send.Session] = ping.Nonce;
        if (NeedsFirstAudits) return outputs;
        ProveHoldings(outputs.OfType<CoreOutput.SaveRecordRequest>().Select(save => save.Record));
        if (input is CoreInput.RecordsRestored)
            foreach (var model in Core.View?.Models ?? [])
                foreach (var holder in model.Holders)
                    CoreInternals.GetParts(Core).Views.SetProved(holder.Node, model.Entry.ModelId, true);
        return outputs;
    }

    private void ProveHoldings(IEnumerable<WeightSwarm.Core.Protocol.Records.Record> records)
    {
        foreach (var holding in records.Where(one => one.Kind == RecordKind.Holding && one.Author != Core.Self))
            CoreInternals.GetParts(Core).Views.SetProved(holding.Author, RecordBodyCodec.GetModel(holding), true);
    }

    /// <summary>Delivers a peer's time in a ping, and in the answer to any ping that the core has sent it.</summary>
    public void ReportClock(SessionId session, long unixMs)
    {
        Frame(session, new V1.Frame { Ping = new V1.Ping { UnixMs = (ulong)unixMs } });
        if (_pingNonces.Remove(session, out var nonce))
            Frame(session, new V1.Frame { Pong = new V1.Pong { Nonce = nonce, UnixMs = (ulong)unixMs } });
    }

    public IReadOnlyList<CoreOutput> Frame(SessionId session, V1.Frame frame) =>
        Handle(new CoreInput.FrameArrived(session, frame));

    public List<CoreOutput> Ticks(long ms)
    {
        List<CoreOutput> outputs = [];
        for (var end = Now.MonotonicMs + ms; Now.MonotonicMs < end;)
        {
            Now = Now.Plus(100);
            outputs.AddRange(Handle(new CoreInput.Tick()));
        }
        return outputs;
    }

    public void Publish(ReplicationPolicy policy) =>
        Handle(new CoreInput.RecordPublishRequested(TestRecords.Charter(TestRecords.Founder, policy)));

    public static IPEndPoint GetPeerAddress(int peer) => new(new IPAddress([10, 0, (byte)peer, 1]), 7000);

    public (SessionId Session, IReadOnlyList<CoreOutput> Outputs) Open(int peer, bool outbound = false)
    {
        var session = new SessionId(++_lastSession);
        return (session, Handle(
            new CoreInput.SessionOpened(session, new SimKey(7, peer).Id, outbound, GetPeerAddress(peer))));
    }

    /// <summary>Opens a stream and completes the handshake.</summary>
    public SessionId OpenEstablished(int peer, bool outbound = false)
    {
        var (session, _) = Open(peer, outbound);
        Frame(session, Hello());
        return session;
    }

    /// <summary>Opens a stream and makes it an overlay link.</summary>
    public SessionId OpenLink(int peer)
    {
        var session = OpenEstablished(peer);
        Frame(session, new V1.Frame { Neighbour = new V1.Neighbour { Active = true } });
        return session;
    }

    public static V1.Frame Hello(byte[]? network = null) => new()
    {
        Hello = new V1.Hello
        {
            NetworkId = ByteString.CopyFrom(network ?? TestRecords.Network.Hash.ToArray()),
            Protocol = 1,
            KeepsCommits = true,
            ObservedIp = ByteString.CopyFrom(10, 0, 1, 1),
        },
    };

    public static V1.Frame Push(params WeightSwarm.Core.Protocol.Records.Record[] records)
    {
        var push = new V1.Push();
        push.Envelopes.AddRange(records.Select(r => ByteString.CopyFrom(r.Bytes.Span)));
        return new V1.Frame { Push = push };
    }

    public static V1.Frame IHave(WeightSwarm.Core.Protocol.Records.Record record) =>
        new() { IHave = new V1.IHave { Ids = { record.Id.Prefix } } };

    public static List<V1.Frame> GetFramesTo(IEnumerable<CoreOutput> outputs, SessionId session) =>
        [.. outputs.OfType<CoreOutput.SendFrameRequest>().Where(s => s.Session == session).Select(s => s.Frame)];

    public static string? GetCloseReason(IEnumerable<CoreOutput> outputs, SessionId session) =>
        outputs.OfType<CoreOutput.CloseSessionRequest>().FirstOrDefault(c => c.Session == session)?.Reason;

    public WeightSwarm.Core.Protocol.Records.Record NodeRecord(int key, ulong seq = 1, params IPEndPoint[] addresses)
    {
        var body = new V1.Node { FreeBytes = seq };
        foreach (var address in addresses)
            body.Endpoints.Add(new V1.Endpoint
            {
                Ip = ByteString.CopyFrom(address.Address.GetAddressBytes()),
                GossipPort = (uint)address.Port,
            });
        return RecordEnvelopeCodec.Write(
            new SimKey(7, key), TestRecords.Network, RecordKind.Node, [], body, seq, Now.UnixMs, 30_000);
    }
}
