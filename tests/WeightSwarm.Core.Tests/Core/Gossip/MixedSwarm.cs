using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Gossip;

/// <summary>
/// Cores in one process, connected by byte streams. Every frame is delivered before time advances. Next-version nodes
/// encode their frames with <see cref="LaterFrames"/> and periodically send a frame of an unknown kind.
/// </summary>
internal sealed class MixedSwarm
{
    private readonly List<Node> _nodes = [];
    private readonly Queue<(Node To, SessionId Session, byte[] Frame)> _sent = [];
    private readonly List<string> _closed = [];
    private Instant _now = TestRecords.Now;
    private long _lastSession;

    internal sealed class Node(SwarmCore core, int number, bool isNextVersion)
    {
        public SwarmCore Core => core;
        public int Number => number;
        public bool IsNextVersion => isNextVersion;
        public Dictionary<SessionId, (Node Peer, SessionId There)> Streams { get; } = [];
        public bool HasAll(IEnumerable<Record> records) =>
            records.All(r => Core.Records.Any(kept => kept.Bytes.Span.SequenceEqual(r.Bytes.Span)));
    }

    /// <summary>The node and the reason for each closed stream.</summary>
    public IReadOnlyList<string> Closed => _closed;

    public Instant Now => _now;

    public Node Add(bool isNextVersion)
    {
        var number = _nodes.Count + 1;
        var (key, secret) = (new SimKey(7, number), new byte[32]);
        secret[0] = (byte)number;
        var core = new SwarmCore(
            new SwarmCoreDependencies(TestRecords.Network, key, key, new SimDisk(1L << 40), (ulong)number, secret),
            _now);
        _nodes.Add(new Node(core, number, isNextVersion));
        return _nodes[^1];
    }

    public void Connect(Node from, Node to)
    {
        var (local, remote) = (new SessionId(++_lastSession), new SessionId(++_lastSession));
        from.Streams[local] = (to, remote);
        to.Streams[remote] = (from, local);
        Handle(from, new CoreInput.SessionOpened(local, to.Core.Self, true, CoreRig.GetPeerAddress(to.Number)));
        Handle(to, new CoreInput.SessionOpened(remote, from.Core.Self, false, CoreRig.GetPeerAddress(from.Number)));
        Deliver();
    }

    public void Publish(Node at, Record record)
    {
        Handle(at, new CoreInput.RecordPublishRequested(record));
        Deliver();
    }

    public void Advance(long ms)
    {
        for (var end = _now.MonotonicMs + ms; _now.MonotonicMs < end;)
        {
            _now = _now.Plus(100);
            foreach (var node in _nodes)
            {
                Handle(node, new CoreInput.Tick());
                if (node.IsNextVersion && _now.MonotonicMs % 1_000 == 0)
                    foreach (var (peer, remote) in node.Streams.Values)
                        _sent.Enqueue((peer, remote, LaterFrames.UnknownFields));
            }
            Deliver();
        }
    }

    public void Handle(Node node, CoreInput input)
    {
        foreach (var output in node.Core.Handle(input, _now))
            if (output is CoreOutput.SendFrameRequest send && node.Streams.TryGetValue(send.Session, out var stream))
                _sent.Enqueue((stream.Peer, stream.There, node.IsNextVersion ? LaterFrames.Encode(send.Frame)
                    : Google.Protobuf.MessageExtensions.ToByteArray(send.Frame)));
            else if (output is CoreOutput.CloseSessionRequest close)
                _closed.Add($"node {node.Number}: {close.Reason}");
    }

    private void Deliver()
    {
        while (_sent.TryDequeue(out var sent))
            Handle(sent.To, new CoreInput.FrameArrived(sent.Session, V1.Frame.Parser.ParseFrom(sent.Frame)));
    }
}
