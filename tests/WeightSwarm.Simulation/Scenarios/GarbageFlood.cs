using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.Hostile;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Fifty unknown peers each send well-formed garbage to one node at 10 MB/s. Only traffic that reaches the core is
/// simulated: invalid frames and unrequested content are dropped earlier, and the daemon's tests cover floods on real
/// sockets.
/// </summary>
internal sealed class GarbageFlood : Scenario
{
    private const int Attackers = 50, BytesPerSecond = 10_000_000, Rounds = 60, Victim = 1;

    public override string Name => "garbage";
    public override string Description =>
        "fifty peers flood a node; banned in 5 s, p99 latency of honest records at most doubles";
    public override int DefaultNodes => 12;
    protected override ReplicationPolicy Policy => new(3, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB);

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) =>
        base.Build(seed, nodes + Attackers, trace);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var honest = world.Nodes.Length - Attackers;
        SetQuota(world, 1 << 30);
        StartFirst(world, honest, 0);
        world.RunFor(20 * Second);
        var quietMs = MeasurePropagation(world, honest, 2);
        var attackers = StartFlood(world, honest);
        figures["ms to ban all"] = world.RunUntil("all flooding peers are banned", 5 * Second, 10,
            () => world.Nodes[Victim].Core.Bans.Count() >= Attackers,
            () => $"{world.Nodes[Victim].Core.Bans.Count()} of {Attackers} banned");
        var floodedMs = MeasurePropagation(world, honest, 4);
        figures["honest p99 ms, quiet"] = quietMs;
        figures["honest p99 ms, flooded"] = floodedMs;
        figures["kB of garbage"] = attackers.Sum(s => s.SentBytes) / 1000;
        if (floodedMs > 2 * quietMs)
            throw new ScenarioFailedException(
                $"honest records take {floodedMs} ms, against {quietMs} ms without the flood");
        foreach (var node in world.Live)
            if (node.Core.Bans.Any(b => world.GetNode(b.Peer).Number < honest))
                throw new ScenarioFailedException($"n{node.Number} bans an honest node");
        attackers.ForEach(s => s.Stop());
        WaitForEqualViews(world, Minute);
    }

    private static List<FloodingPeer> StartFlood(SimWorld world, int honest)
    {
        List<FloodingPeer> attackers = [];
        for (var number = honest; number < world.Nodes.Length; number++)
        {
            var kinds = new GarbageFrames(world, world.Seed + (ulong)number).All;
            attackers.Add(new FloodingPeer(world, number, Victim, BytesPerSecond, kinds[number % kinds.Count]));
        }
        return attackers;
    }

    /// <summary>Has nodes announce new donation sizes in turn. Returns the p99 propagation delay in ms.</summary>
    private static long MeasurePropagation(SimWorld world, int honest, long gibibytes)
    {
        List<long> delays = [];
        for (var round = 0; round < Rounds; round++)
        {
            // Sizes are published rounded to 1 or 1.5 times a power of two; each must differ from the last.
            var (author, bytes) = (round % honest, (gibibytes << 30) + (gibibytes << 29) * (round / honest % 2));
            world.Nodes[author].Disk.QuotaBytes = bytes;
            world.Nodes[author].Transfers.ReportCapacity();
            var pending = world.Live.Where(n => n.Number != author).ToList();
            var publishedMs = world.NowMs;
            world.RunUntil("an honest record reaches every node", Minute, 10, () =>
            {
                var received = pending.RemoveAll(
                    n => (long)n.Core.Nodes[world.Nodes[author].Id].DonatedBytes == bytes);
                delays.AddRange(Enumerable.Repeat(world.NowMs - publishedMs, received));
                return pending.Count == 0;
            });
        }
        delays.Sort();
        return delays[delays.Count * 99 / 100];
    }
}
