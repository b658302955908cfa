using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.V1;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// The simulated network. Like TCP, a stream is reliable and ordered: a lost frame is retransmitted and delays later
/// ones, and several consecutive losses break the stream. Frames wait across a partition and arrive when it heals, if
/// both ends are still open. Reordering and duplicates occur only across different streams. Latency is fixed per pair,
/// with jitter per frame. <see cref="Topology"/> determines who can reach and dial whom.
/// </summary>
internal sealed class Net(SimWorld world, SplitMix64 random)
{
    private const int FrameOverheadBytes = 30, MaxFrameBytes = 64 * 1024, MaxContentBytes = 256 * 1024;
    private const int MaxRetries = 8, GossipPort = 7000;
    private const long MinResendMs = 200;

    private static readonly long[] _connectRetryGapsMs = [1_000, 2_000, 4_000, 3_000];

    private readonly Dictionary<long, Stream> _streams = [];
    // The stream that last delivered a frame, cached because most frames get an immediate reply.
    private Stream? _latest;
    private readonly Dictionary<int, IPAddress> _addressByNode = [];
    private readonly Dictionary<IPAddress, int> _nodeByAddress = [];
    private readonly Dictionary<int, HashSet<Stream>> _streamsByNode = [];
    private readonly ulong _latencySeed = random.Next();
    private readonly ulong _jitterSeed = random.Next();
    private readonly Stack<Arrival> _arrivalPool = new();
    private long _lastStream;
    private int _lastPort = 40_000;

    public Topology Topology { get; } = new(world.Nodes.Length);
    /// <summary>Range of one-way latencies.</summary>
    public (int Min, int Max) LatencyMs { get; set; } = (5, 80);
    /// <summary>Optional one-way latency of a pair in ms, overriding <see cref="LatencyMs"/>.</summary>
    public Func<int, int, int>? PairLatency { get; set; }
    /// <summary>Frames lost and retransmitted, per thousand.</summary>
    public int LostPerThousand { get; set; }

    private sealed class Stream(long id, int dialler, int acceptor)
    {
        public SessionId Id { get; } = new(id);
        private End _dialler = new(dialler), _acceptor = new(acceptor);

        /// <summary>The dialler's end (0) or the acceptor's (1).</summary>
        public ref End this[int side] => ref side == 0 ? ref _dialler : ref _acceptor;

        public int GetSide(int node) => _dialler.Node == node ? 0 : 1;
    }

    private struct End(int node)
    {
        public int Node { get; } = node;
        public bool Open { get; set; } = true;
        public long LastArrivalMs { get; set; }
        public uint FrameCount { get; set; }
        /// <summary>Frames that cannot be delivered to this end yet; null until needed.</summary>
        public Queue<(Frame Frame, int Size)>? Waiting { get; set; }
        public void Wait(Frame frame, int size) => (Waiting ??= new()).Enqueue((frame, size));
    }

    private sealed record PendingDial(int From, int Incarnation, int To, IPEndPoint Address, NodeId? Peer);

    public int OpenStreams => _streams.Count;

    /// <summary>Returns a node's listen address: 10.x.y.1 unless the scenario assigned another.</summary>
    public IPEndPoint GetAddress(int node) =>
        new(_addressByNode.GetValueOrDefault(node) ?? new IPAddress([10, (byte)(node >> 8), (byte)node, 1]),
            GossipPort);

    /// <summary>Assigns an address to a node. Call before the node starts.</summary>
    public void SetAddress(int node, IPAddress address)
    {
        if (_addressByNode.TryGetValue(node, out var previous)) _nodeByAddress.Remove(previous);
        _addressByNode[node] = address;
        _nodeByAddress[address] = node;
    }

    /// <summary>Whether data can flow in both directions, as a transfer requires.</summary>
    public bool CanExchange(int a, int b) => Topology.Passes(a, b) && Topology.Passes(b, a);

    /// <summary>Whether every dialable node relays transfers for the others.</summary>
    public bool HasRelays { get; set; }

    /// <summary>Whether either node can dial the other, or both can dial a relay.</summary>
    public bool CanConnect(int a, int b) => Topology.CanDial(a, b) || Topology.CanDial(b, a)
        || (HasRelays && Array.Exists(world.Nodes, relay => relay is { Awake: true, IsPaused: false }
            && Topology.CanDial(a, relay.Number) && Topology.CanDial(b, relay.Number)));

    public void Dial(int from, IPEndPoint address, NodeId? peer)
    {
        var to = FindNode(address);
        TryConnect(
            new PendingDial(from, world.Nodes[from].Incarnation, to < world.Nodes.Length ? to : -1, address, peer), 0);
    }

    /// <summary>
    /// Attempts a connection. A dead host does not respond, and a live host without a daemon refuses immediately. The
    /// kernel retries after one, two and four seconds, and the daemon times out after ten.
    /// </summary>
    private void TryConnect(PendingDial dial, int attempts)
    {
        if (dial.To >= 0 && IsHostReachable(dial.From, dial.To))
            world.In(4 * GetLatencyMs(dial.From, dial.To), () => CompleteDial(dial));
        else if (attempts < _connectRetryGapsMs.Length - 1)
            world.In(_connectRetryGapsMs[attempts], () => TryConnect(dial, attempts + 1));
        else world.In(_connectRetryGapsMs[attempts], () => CompleteDial(dial));
    }

    private void CompleteDial(PendingDial dial)
    {
        var (from, to) = (dial.From, dial.To);
        if (world.Nodes[from].Incarnation != dial.Incarnation) return;
        var open = to >= 0 && IsHostReachable(from, to) && world.Nodes[to].IsListening && world.Nodes[from].IsResponsive
            &&
            (dial.Peer is null || dial.Peer == world.Nodes[to].Id);
        if (open) Open(from, to, dial.Address);
        else Deliver(from, n => n.Handle(new CoreInput.DialFailed(dial.Address), EventKind.DialFailed));
    }

    /// <summary>Dials back a peer that connected to this node.</summary>
    public void DialBack(int from, CoreOutput.DialBackRequest request)
    {
        var to = world.GetNode(request.Peer).Number;
        var incarnation = world.Nodes[from].Incarnation;
        var reachable = IsHostReachable(from, to);
        world.In(reachable ? 4 * GetLatencyMs(from, to) : world.Timings.DialRetryMs, () =>
        {
            if (world.Nodes[from].Incarnation != incarnation) return;
            Deliver(from, n => n.Handle(
                new CoreInput.DialBackEnded(request.Session, reachable && world.Nodes[to].IsListening),
                EventKind.DialledBack));
        });
    }

    public void Send(int from, SessionId id, Frame frame)
    {
        var size = frame.CalculateSize();
        var maxBytes = frame.KindCase == Frame.KindOneofCase.ContentPart ? MaxContentBytes : MaxFrameBytes;
        if (size > maxBytes)
            throw new ScenarioFailedException(
                $"I5: node {from} sends a {frame.KindCase} of {size} bytes; the limit is {maxBytes}");
        world.Metrics.OnSent(from, size + FrameOverheadBytes, frame.KindCase);
        var stream = _latest?.Id == id ? _latest : _streams.GetValueOrDefault(id.Value);
        if (stream is null) return;
        Transmit(stream, 1 - stream.GetSide(from), frame, size);
    }

    /// <summary>Closes one end. The other end is notified once data can reach it.</summary>
    public void Close(int from, SessionId id, string reason)
    {
        if (!_streams.TryGetValue(id.Value, out var stream)) return;
        var side = stream.GetSide(from);
        var frame = new Frame { Close = new Close { Reason = reason } };
        Transmit(stream, 1 - side, frame, frame.CalculateSize());
        stream[side].Open = false;
        if (CanDeliver(stream, 1 - side)) NotifyClosed(stream, 1 - side);
        RemoveIfClosed(stream);
    }

    /// <summary>Closes all of a node's streams. Without a warning, peers notice only when the host is back.</summary>
    public void CloseAll(int node, bool warned)
    {
        foreach (var stream in GetStreams(node))
        {
            var side = stream.GetSide(node);
            stream[side].Open = false;
            if (warned && CanDeliver(stream, 1 - side)) NotifyClosed(stream, 1 - side);
            RemoveIfClosed(stream);
        }
    }

    /// <summary>Resets the old streams of a host that has come back up.</summary>
    public void Reset(int node)
    {
        foreach (var stream in GetStreams(node))
        {
            var side = stream.GetSide(node);
            if (!stream[side].Open && stream[1 - side].Open && CanDeliver(stream, 1 - side))
                NotifyClosed(stream, 1 - side);
        }
    }

    /// <summary>Breaks a random stream at both ends.</summary>
    public void BreakRandomStream()
    {
        if (_streams.Count == 0) return;
        var ids = _streams.Keys.Order().ToList();
        Break(_streams[ids[(int)random.NextBelow(ids.Count)]]);
    }

    /// <summary>Partitions or heals the network: only nodes on the same side reach each other.</summary>
    public void Partition(Func<int, int> sideOf)
    {
        for (var node = 0; node < Topology.Side.Length; node++) Topology.Side[node] = sideOf(node);
        DeliverWaiting();
    }

    /// <summary>Delivers waiting frames after the topology changed or a host woke up.</summary>
    public void DeliverWaiting()
    {
        foreach (var stream in _streams.Values.OrderBy(s => s.Id).ToList())
            for (var to = 0; to < 2; to++)
            {
                if (!CanDeliver(stream, to)) continue;
                while (stream[to].Waiting?.TryDequeue(out var frame) == true)
                    Transmit(stream, to, frame.Frame, frame.Size);
                if (!stream[1 - to].Open && stream[to].Open) NotifyClosed(stream, to);
            }
    }

    private int FindNode(IPEndPoint address)
    {
        if (address.Port != GossipPort) return -1;
        if (_nodeByAddress.TryGetValue(address.Address, out var node)) return node;
        Span<byte> bytes = stackalloc byte[16];
        address.Address.TryWriteBytes(bytes, out var length);
        return length == 4 && bytes[0] == 10 ? bytes[1] << 8 | bytes[2] : -1;
    }

    private bool IsHostReachable(int from, int to) =>
        Topology.CanDial(from, to) && world.Nodes[to] is { HostUp: true, Asleep: false };

    /// <summary>
    /// Whether data reaches the given side: packets pass and the host is awake. Acknowledgements are not modelled.
    /// </summary>
    private bool CanDeliver(Stream stream, int to) =>
        Topology.Passes(stream[1 - to].Node, stream[to].Node) && !world.Nodes[stream[to].Node].Asleep;

    private List<Stream> GetStreams(int node) =>
        _streamsByNode.TryGetValue(node, out var streams) ? [.. streams.OrderBy(s => s.Id)] : [];

    private void Open(int from, int to, IPEndPoint address)
    {
        var id = new SessionId(++_lastStream);
        var ephemeral = new IPEndPoint(GetAddress(from).Address, _lastPort++ % 20_000 + 40_000);
        // A self-connection has both ends on one node, which a single session id cannot represent.
        if (from != to)
        {
            Add(new Stream(id.Value, from, to));
            world.Nodes[to].Handle(
                new CoreInput.SessionOpened(id, world.Nodes[from].Id, false, ephemeral), EventKind.Opened);
        }
        world.Nodes[from].Handle(
            new CoreInput.SessionOpened(id, world.Nodes[to].Id, true, address), EventKind.Opened);
    }

    private void Transmit(Stream stream, int to, Frame frame, int size)
    {
        if (!stream[to].Open || !stream[1 - to].Open) return;
        if (!CanDeliver(stream, to))
        {
            stream[to].Wait(frame, size);
            return;
        }
        if (ComputeArrivalMs(stream, to) is not { } atMs)
        {
            Break(stream);
            return;
        }
        if (!_arrivalPool.TryPop(out var arrival)) arrival = new Arrival(this);
        (arrival.Stream, arrival.To, arrival.Size) = (stream, to, size);
        arrival.Frame = world.SerialiseFrames ? Frame.Parser.ParseFrom(frame.ToByteArray()) : frame;
        world.At(atMs, arrival);
    }

    /// <summary>Returns a frame's arrival time including retransmissions, or null if the stream breaks.</summary>
    private long? ComputeArrivalMs(Stream stream, int to)
    {
        var latency = GetLatencyMs(stream[0].Node, stream[1].Node);
        // Jitter is seeded per stream, so it does not depend on other simultaneous events.
        var number = (ulong)(2 * stream.Id.Value + to) << 32 | stream[to].FrameCount++;
        var jitter = new SplitMix64(_jitterSeed ^ SplitMix64.Mix(number));
        var at = world.NowMs + latency + jitter.NextBelow(latency / 4 + 1);
        if (LostPerThousand > 0)
        {
            var resendMs = Math.Max(MinResendMs, 2 * latency);
            for (var retries = 0; jitter.NextBelow(1000) < LostPerThousand; resendMs *= 2, retries++)
            {
                if (retries == MaxRetries) return null;
                at += resendMs;
            }
        }
        return stream[to].LastArrivalMs = Math.Max(at, stream[to].LastArrivalMs);
    }

    private void Arrive(Arrival arrival)
    {
        var (stream, to, frame) = (arrival.Stream!, arrival.To, arrival.Frame!);
        (arrival.Stream, arrival.Frame) = (null, null);
        _arrivalPool.Push(arrival);
        if (!stream[to].Open) return;
        _latest = stream;
        var node = world.Nodes[stream[to].Node];
        if (node.Asleep) stream[to].Wait(frame, arrival.Size);
        else node.Receive(stream.Id, frame, arrival.Size);
    }

    private void Break(Stream stream)
    {
        NotifyClosed(stream, 0);
        NotifyClosed(stream, 1);
    }

    private void NotifyClosed(Stream stream, int side)
    {
        var at = Math.Max(stream[side].LastArrivalMs, world.NowMs + GetLatencyMs(stream[0].Node, stream[1].Node));
        stream[side].LastArrivalMs = at;
        world.In(at - world.NowMs, () => Deliver(stream[side].Node, node =>
        {
            if (!stream[side].Open) return;
            stream[side].Open = false;
            node.Handle(new CoreInput.SessionClosed(stream.Id), EventKind.Closed);
            RemoveIfClosed(stream);
        }));
        RemoveIfClosed(stream);
    }

    /// <summary>Delivers an event, deferring it while the node is asleep.</summary>
    private void Deliver(int node, Action<SimNode> action)
    {
        if (!world.Nodes[node].Asleep) action(world.Nodes[node]);
        else world.In(1000, () => Deliver(node, action));
    }

    private void RemoveIfClosed(Stream stream)
    {
        if (stream[0].Open || stream[1].Open || !_streams.Remove(stream.Id.Value)) return;
        if (_latest == stream) _latest = null;
        for (var side = 0; side < 2; side++) _streamsByNode[stream[side].Node].Remove(stream);
    }

    private void Add(Stream stream)
    {
        _streams.Add(stream.Id.Value, stream);
        for (var side = 0; side < 2; side++)
        {
            var end = stream[side].Node;
            if (!_streamsByNode.TryGetValue(end, out var streams)) _streamsByNode.Add(end, streams = []);
            streams.Add(stream);
        }
    }

    private long GetLatencyMs(int a, int b)
    {
        if (PairLatency is not null) return PairLatency(a, b);
        var (low, high) = a < b ? (a, b) : (b, a);
        var draw = SplitMix64.Mix(_latencySeed ^ ((ulong)low << 32 | (uint)high));
        return LatencyMs.Min + (long)(draw % (ulong)(LatencyMs.Max - LatencyMs.Min + 1));
    }

    /// <summary>A frame in transit.</summary>
    private sealed class Arrival(Net net) : SimEvent
    {
        public Stream? Stream { get; set; }
        public Frame? Frame { get; set; }
        public int To { get; set; }
        public int Size { get; set; }

        public override void Run() => net.Arrive(this);
    }
}
