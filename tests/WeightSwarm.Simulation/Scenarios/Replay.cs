using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.Hostile;
using WeightSwarm.Simulation.World;
using WeightSwarm.V1;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Replay attack: unknown peers resend every record of the given number of days to the nodes, each at 10 MB/s. No node
/// may accept an expired or superseded record.
/// </summary>
internal sealed class Replay(string name, int days) : RealScenario
{
    private const int Attackers = 8, RecordsPerPush = 40, BytesPerSecond = 10_000_000;

    public override string Name => name;
    public override string Description =>
        $"all records of {days} days are replayed to the nodes; no stale record is accepted";
    public override int DefaultNodes => 12;

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) =>
        base.Build(seed, nodes + Attackers, trace);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var honest = world.Nodes.Length - Attackers;
        SortedDictionary<Hash256, Record> kept = [];
        world.Oracle.RecordAccepted = (_, record) => kept.TryAdd(record.Id, record);
        Start(world, honest, figures);
        for (var day = 0; day < days; day++)
        {
            // Generate records: one node is offline for an hour and one donation changes size.
            var (away, other) = (1 + (int)world.Random.NextBelow(honest - 1), (int)world.Random.NextBelow(honest));
            world.Stop(away, hostToo: false);
            world.Nodes[other].Disk.QuotaBytes = (100L << 30) + (world.Random.NextBelow(100) << 30);
            world.Nodes[other].Transfers.ReportCapacity();
            world.RunFor(Hour);
            world.Start(away, 0);
            world.RunFor(Day - Hour);
        }
        Attack(world, honest, kept, figures);
        AssertConverges(world, figures, 5 * Minute);
        AssertNothingReleased(world);
    }

    private static void Start(SimWorld world, int honest, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 100L << 30);
        StartFirst(world, honest, 0);
        world.RunFor(10 * Minute);
        for (var model = 0; model < Models; model++)
            world.AddModel((int)world.Random.NextBelow(honest), model, Slices, 128 * MiB);
        figures["s to target copies"] = WaitForCopies(world, Copies, Day / 2) / Second;
    }

    private static void Attack(
        SimWorld world, int honest, SortedDictionary<Hash256, Record> kept, SortedDictionary<string, long> figures)
    {
        var live = world.Live.SelectMany(n => n.Core.Records).Select(r => r.Id).ToHashSet();
        var old = kept.Values.Where(r => !live.Contains(r.Id)).ToList();
        var dead = old.Select(r => r.Id).ToHashSet();
        world.Oracle.RecordAccepted = (node, record) =>
        {
            if (dead.Contains(record.Id))
                throw new ScenarioFailedException(
                    $"n{node.Number} accepts {TraceFormatter.Format(world, record)} again");
        };
        var pushes = old.Chunk(RecordsPerPush).Select(CreatePush).ToList();
        var victims = 0;
        List<FloodingPeer> attackers = [];
        for (var number = honest; number < world.Nodes.Length; number++)
        {
            var next = (int)world.Random.NextBelow(pushes.Count);
            attackers.Add(new FloodingPeer(world, number, victims++ % honest, BytesPerSecond,
                () => pushes[next++ % pushes.Count]));
        }
        world.RunFor(10 * Minute);
        attackers.ForEach(s => s.Stop());
        figures["old records"] = old.Count;
        figures["kB replayed"] = attackers.Sum(s => s.SentBytes) / 1000;
        figures["bans"] = world.Live.Sum(n => n.Core.Bans.Count());
        if (attackers.Any(s => s.SentBytes < pushes.Max(p => p.CalculateSize())))
            throw new ScenarioFailedException("an attacker could not connect, so the replay was not tested");
    }

    private static Frame CreatePush(Record[] records)
    {
        var push = new Push();
        push.Envelopes.AddRange(records.Select(r => UnsafeByteOperations.UnsafeWrap(r.Bytes)));
        return new Frame { Push = push };
    }
}
