using System.Net;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;
using WeightSwarm.V1;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>
/// The network of an overlay run: reliable ordered streams with per-pair latency and per-frame jitter. Frames to a dead
/// host or across a partition are lost with their stream, which both ends detect by its silence. A partition must
/// therefore outlast the stream idle timeout.
/// </summary>
internal sealed class OverlayNet(OverlayWorld world, SplitMix64 random)
{
    private const int FrameOverheadBytes = 30;

    /// <summary>Sixteen quantiles of a lognormal distribution with median 60 ms and sigma 0.5: one-way
    /// latencies.</summary>
    private static readonly int[] _latenciesMs = [24, 31, 36, 41, 45, 49, 53, 58, 62, 68, 73, 80, 88, 99, 116, 152];

    private readonly Dictionary<long, Link> _links = [];
    private readonly ulong _seed = random.Next();
    private readonly Stack<Arrival> _spare = new();
    private long _lastLink;

    private sealed class Link(long id, int dialler, int acceptor)
    {
        public long Id => id;
        public bool[] Open { get; } = [true, true];
        public long[] LastArrivalMs { get; } = new long[2];
        public uint Carried { get; set; }
        public int GetNode(int side) => side == 0 ? dialler : acceptor;
        public int GetSide(int node) => node == dialler ? 0 : 1;
    }

    /// <summary>Frames by kind since the counts were cleared.</summary>
    public long[] Frames { get; } = new long[32];
    /// <summary>Bytes by frame kind, including wire overhead.</summary>
    public long[] Bytes { get; } = new long[32];
    /// <summary>Bytes sent by each node.</summary>
    public long[] SentBy { get; } = new long[world.Nodes.Length];
    /// <summary>Bytes sent to each node.</summary>
    public long[] SentTo { get; } = new long[world.Nodes.Length];
    /// <summary>Number of ids in announcements.</summary>
    public long AnnouncedIds { get; private set; }
    /// <summary>Number of records in pushes.</summary>
    public long PushedRecords { get; private set; }
    public int OpenStreams => _links.Count;

    /// <summary>
    /// Returns a node's address. Each node has its own network group up to 50,000 nodes; above that, two share one.
    /// </summary>
    public static IPEndPoint GetAddress(int node) =>
        new(new IPAddress([(byte)(20 + node % 200), (byte)(node / 200 % 250), (byte)(node / 50_000), 1]), 7000);

    public static int GetNodeNumber(IPEndPoint address)
    {
        Span<byte> bytes = stackalloc byte[16];
        return address.Address.TryWriteBytes(bytes, out var length) && length == 4
            ? bytes[0] - 20 + bytes[1] * 200 + bytes[2] * 50_000 : -1;
    }

    public void ClearCounts()
    {
        Array.Clear(Frames);
        Array.Clear(Bytes);
        Array.Clear(SentBy);
        Array.Clear(SentTo);
        (AnnouncedIds, PushedRecords) = (0, 0);
    }

    public void Dial(int from, IPEndPoint address)
    {
        var to = GetNodeNumber(address);
        var isReachable = to >= 0 && to < world.Nodes.Length && world.CanReach(from, to) && !world.Nodes[to].Dead;
        world.In(isReachable ? 4 * GetLatencyMs(from, to) : world.Timings.DialRetryMs, () =>
        {
            if (!world.Nodes[from].Up) return;
            if (isReachable && world.Nodes[to].Up && world.CanReach(from, to)) Open(from, to, address);
            else world.Nodes[from].OnDialFailed(address);
        });
    }

    public void Send(int from, SessionId id, Frame frame)
    {
        var size = frame.CalculateSize() + FrameOverheadBytes;
        Frames[(int)frame.KindCase]++;
        Bytes[(int)frame.KindCase] += size;
        SentBy[from] += size;
        if (frame.KindCase == Frame.KindOneofCase.IHave) AnnouncedIds += frame.IHave.Ids.Count;
        if (frame.KindCase == Frame.KindOneofCase.Push) PushedRecords += frame.Push.Envelopes.Count;
        if (!_links.TryGetValue(id.Value, out var link)) return;
        var to = 1 - link.GetSide(from);
        SentTo[link.GetNode(to)] += size;
        if (!link.Open[1 - to] || !world.CanReach(from, link.GetNode(to))) return;
        if (!_spare.TryPop(out var arrival)) arrival = new Arrival(this);
        (arrival.Link, arrival.To, arrival.Frame) = (link, to, frame);
        world.At(GetArrivalMs(link, to), arrival);
    }

    public void Close(int from, SessionId id)
    {
        if (_links.TryGetValue(id.Value, out var link)) Close(link, link.GetSide(from));
    }

    private void Close(Link link, int side)
    {
        link.Open[side] = false;
        var other = 1 - side;
        if (!link.Open[other] || !world.CanReach(link.GetNode(side), link.GetNode(other))) RemoveIfClosed(link);
        else NotifyClosed(link, other);
    }

    /// <summary>Removes hosts without notifying their peers.</summary>
    public void Vanish(IReadOnlySet<int> nodes)
    {
        foreach (var link in _links.Values)
            for (var side = 0; side < 2; side++)
                if (nodes.Contains(link.GetNode(side)))
                    link.Open[side] = false;
    }

    private void Open(int from, int to, IPEndPoint address)
    {
        var id = ++_lastLink;
        _links.Add(id, new Link(id, from, to));
        world.Nodes[to].OnOpened(new SessionId(id), world.Nodes[from], outbound: false, GetAddress(from));
        world.Nodes[from].OnOpened(new SessionId(id), world.Nodes[to], outbound: true, address);
    }

    private void NotifyClosed(Link link, int side) => world.In(GetArrivalMs(link, side) - world.NowMs, () =>
    {
        if (!link.Open[side]) return;
        link.Open[side] = false;
        world.Nodes[link.GetNode(side)].OnClosed(new SessionId(link.Id));
        RemoveIfClosed(link);
    });

    private void Arrive(Arrival arrival)
    {
        var (link, to, frame) = (arrival.Link!, arrival.To, arrival.Frame!);
        (arrival.Link, arrival.Frame) = (null, null);
        _spare.Push(arrival);
        var node = world.Nodes[link.GetNode(to)];
        if (!node.Up || !world.CanReach(link.GetNode(1 - to), link.GetNode(to))) return;
        if (link.Open[to]) node.OnFrame(new SessionId(link.Id), frame);
        // A host that does not know the stream replies with a reset.
        else if (link.Open[1 - to]) NotifyClosed(link, 1 - to);
    }

    private long GetArrivalMs(Link link, int to)
    {
        var latency = GetLatencyMs(link.GetNode(0), link.GetNode(1));
        var draw = SplitMix64.Mix(_seed ^ (ulong)link.Id << 24 ^ link.Carried++);
        var at = world.NowMs + latency + (long)(draw % (ulong)(latency / 4 + 1));
        return link.LastArrivalMs[to] = Math.Max(at, link.LastArrivalMs[to]);
    }

    private void RemoveIfClosed(Link link)
    {
        if (!link.Open[0] && !link.Open[1]) _links.Remove(link.Id);
    }

    private long GetLatencyMs(int a, int b)
    {
        var (low, high) = a < b ? (a, b) : (b, a);
        return _latenciesMs[SplitMix64.Mix(_seed ^ ((ulong)low << 32 | (uint)high)) % (ulong)_latenciesMs.Length];
    }

    private sealed class Arrival(OverlayNet net) : SimEvent
    {
        public Link? Link { get; set; }
        public Frame? Frame { get; set; }
        public int To { get; set; }

        public override void Run() => net.Arrive(this);
    }
}
