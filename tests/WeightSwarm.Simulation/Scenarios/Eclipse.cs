using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.Hostile;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Eclipse attack: nine in ten addresses a node knows belong to one attacker, whose nodes connect, become neighbours
/// and forward nothing. Honest nodes restart in turn; each must find an honest neighbour and catch up.
/// </summary>
internal sealed class Eclipse() : AttackScenario(PerHonest)
{
    private const int PerHonest = 9, Victims = 20;

    public override string Name => "eclipse";
    public override string Description => "20 restarts with nine hostile nodes per honest one; no node is isolated";
    public override int DefaultNodes => 20;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var honest = CountHonest(world);
        var crowd = new SybilGroup(world, honest, networks: 2_000);
        SetQuota(world, 100L << 30);
        StartFirst(world, honest, Second);
        world.RunFor(Day + Hour);
        crowd.Join(Hour, streams: 3);
        world.RunFor(Day);
        for (var restart = 0; restart < Victims; restart++) Restart(world, crowd, figures, restart % honest);
    }

    private static void Restart(SimWorld world, SybilGroup crowd, SortedDictionary<string, long> figures, int victim)
    {
        world.Stop(victim, hostToo: true);
        world.RunFor(10 * Minute);
        var other = (victim + 1) % world.Live.Count();
        var missed = world.AddModel(
            world.Nodes[other].Up ? other : world.PickLiveNode(), 1000 + (int)world.StartsAndStops, 1,
            128 * MiB);
        world.Start(victim);
        crowd.Eclipse(victim);
        var node = world.Nodes[victim];
        node.Handle(
            new CoreInput.AddressesDiscovered([.. crowd.Nodes.Take(32).Select(n => world.Net.GetAddress(n.Number))]),
            EventKind.Start);
        RecordMax(figures, "s to an honest neighbour", world.RunUntil(
            $"n{victim} has an honest neighbour", 15 * Minute, Second,
            () => CountHonestNeighbours(world, node) > 0, () => DescribePeers(world, node)) / Second);
        RecordMax(figures, "s to what it missed", world.RunUntil(
            $"n{victim} catches up", 15 * Minute, Second,
            () => node.Core.View is { } view && view.Models.Any(m => m.Entry.ModelId == missed.ModelId),
            () => DescribePeers(world, node)) / Second);
        world.RunFor(20 * Minute);
        if (CountHonestNeighbours(world, node) == 0)
            throw new ScenarioFailedException(
                $"n{victim} has lost its honest neighbours: {DescribePeers(world, node)}");
        figures["restarts"] = figures.GetValueOrDefault("restarts") + 1;
    }

    private static int CountHonestNeighbours(SimWorld world, SimNode node) =>
        node.Core.Peers.Count(p => p.Active && world.GetNode(p.Peer).Up);

    private static string DescribePeers(SimWorld world, SimNode node) =>
        $"{CountHonestNeighbours(world, node)} of {node.Core.Peers.Count(p => p.Active)} neighbours and " +
        $"{node.Core.Peers.Count(p => world.GetNode(p.Peer).Up)} of {node.Core.Peers.Count()} streams are honest";

    private static void RecordMax(SortedDictionary<string, long> figures, string name, long value) =>
        figures[name] = Math.Max(figures.GetValueOrDefault(name), value);
}
