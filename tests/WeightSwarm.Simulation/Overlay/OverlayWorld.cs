using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>
/// Simulates only the overlay, broadcast and reconciliation of many nodes. Above a few hundred nodes, each knows a
/// uniform sample of the members: neighbour selection stays just as random, and 100,000 nodes fit in memory.
/// </summary>
internal sealed class OverlayWorld
{
    private const long BootMs = 86_400_000;

    private readonly Schedule _schedule = new();
    private readonly ulong[] _seqs;
    private Func<int, int>? _sideOf;

    public OverlayWorld(ulong seed, int nodes)
    {
        Seed = seed;
        Random = new SplitMix64(seed);
        Founder = new WideKey(seed, -1);
        Network = new NetworkId(Founder.Id.Hash);
        _seqs = new ulong[nodes];
        Nodes = new OverlayNode[nodes];
        for (var i = 0; i < nodes; i++) Nodes[i] = new OverlayNode(this, i);
        Net = new OverlayNet(this, Random.Split());
    }

    public ulong Seed { get; }
    public SplitMix64 Random { get; }
    public WideKey Founder { get; }
    public NetworkId Network { get; }
    public KnownRecords Known { get; } = new();
    public OverlayNode[] Nodes { get; }
    public OverlayNet Net { get; }
    public TimingProfile Timings { get; } = TimingProfile.Real;
    public long NowMs => _schedule.NowMs;
    public Instant Now => new(BootMs + NowMs, SimWorld.EpochUnixMs + NowMs);
    public long Events { get; private set; }
    /// <summary>Called for each new record that a node receives from a peer.</summary>
    public Action<OverlayNode, Record>? RecordReceived { get; set; }

    public static long ToWorldMs(long monotonicMs) => monotonicMs <= BootMs ? 0 : monotonicMs - BootMs;

    public void At(long ms, SimEvent due) => _schedule.At(ms, due);

    public void In(long ms, Action action) => _schedule.In(ms, action);

    public void RunFor(long ms)
    {
        for (var until = NowMs + ms; _schedule.Step(until);) Events++;
    }

    /// <summary>
    /// Runs until the condition holds, checking at the given interval. Returns the ms elapsed, or -1 on timeout.
    /// </summary>
    public long RunUntil(long withinMs, long intervalMs, Func<bool> condition)
    {
        for (var start = NowMs; ; RunFor(intervalMs))
        {
            if (condition()) return NowMs - start;
            if (NowMs - start >= withinMs) return -1;
        }
    }

    /// <summary>Powers off the given hosts simultaneously.</summary>
    public void Crash(IReadOnlySet<int> nodes)
    {
        foreach (var node in nodes) Nodes[node].Crash();
        Net.Vanish(nodes);
    }

    /// <summary>Partitions the network by side; null heals it.</summary>
    public void Partition(Func<int, int>? sideOf) => _sideOf = sideOf;

    public bool CanReach(int a, int b) => _sideOf is null || _sideOf(a) == _sideOf(b);

    public void OnAccepted(OverlayNode node, Record record) => RecordReceived?.Invoke(node, record);

    /// <summary>Creates a new node record of realistic size.</summary>
    public Record CreateNodeRecord(int node)
    {
        _seqs[node] = Math.Max(_seqs[node] + 1, (ulong)Now.UnixMs);
        return SampleRecords.CreateNodeRecord(Network, Nodes[node].Key, node, _seqs[node], Now.UnixMs);
    }

    public Record CreateCharter()
    {
        var charter = new Charter("simulation", [], ReplicationPolicy.Default);
        return RecordEnvelopeCodec.Write(
            Founder, Network, RecordKind.Charter, [], RecordBodyCodec.MapCharter(charter), 1,
            Now.UnixMs, GossipRecordSet.CatalogueTtlMs);
    }

    /// <summary>
    /// Starts all nodes within half a minute, each with the charter, a sample of the members and its monitors. Monitors
    /// are drawn at random, as a core's effectively are by node id.
    /// </summary>
    public void StartAll(int sample, int monitors)
    {
        var charter = CreateCharter();
        var members = new Record[Nodes.Length];
        for (var i = 0; i < Nodes.Length; i++) members[i] = CreateNodeRecord(i);
        foreach (var node in Nodes)
        {
            node.Records.Offer(charter, Now);
            var known = Random.Pick(Nodes.Length, Math.Min(sample, Nodes.Length));
            var watching = Random.Pick(Nodes.Length, monitors).Where(n => n != node.Number).ToList();
            node.Monitors = [.. watching.Select(n => Nodes[n].Key.Id)];
            foreach (var monitor in watching)
            {
                node.MonitoringLinks.Add(Nodes[monitor].Key.Id);
                Nodes[monitor].MonitoringLinks.Add(node.Key.Id);
            }
            var others = known.Union(watching).Where(n => n != node.Number).Select(n => members[n]).ToList();
            In(Random.NextBelow(30_000), () => node.Start(others, []));
        }
    }

    /// <summary>Adds the records to every node's set directly.</summary>
    public void Preload(IReadOnlyList<Record> records)
    {
        foreach (var node in Nodes)
            foreach (var record in records)
                node.Records.Offer(record, Now);
    }

    /// <summary>Picks a random running node.</summary>
    public OverlayNode PickRunningNode()
    {
        while (true)
            if (Nodes[(int)Random.NextBelow(Nodes.Length)] is { Up: true } node)
                return node;
    }
}
