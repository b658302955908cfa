using System.Globalization;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Measures how long all nodes take to detect a node that lost power, and how often a running node is considered
/// absent. Frames are lost, and some nodes may be starved of CPU: they run for a second, then stall for up to 90
/// seconds.
/// </summary>
internal sealed class AbsenceDetection(string name, int days, int lostPerThousand, int starvedPercent) : Scenario
{
    private const long SampleIntervalMs = 5 * Second, MaxStallMs = 90 * Second;

    public override string Name => name;
    public override string Description => string.Create(CultureInfo.InvariantCulture,
        $"{days} days, {lostPerThousand / 10} % loss, {starvedPercent} % of nodes starved: failure detection");
    public override int DefaultNodes => 40;
    protected override ReplicationPolicy Policy => new(5, TimingProfile.Real, FailureDomainRule.Node, 128 * MiB);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        StartAll(world);
        world.RunFor(10 * Minute);
        world.Net.LostPerThousand = lostPerThousand;
        var starved = world.Random.Pick(world.Nodes.Length, world.Nodes.Length * starvedPercent / 100).ToHashSet();
        foreach (var node in starved) Starve(world, node);
        world.RunFor(20 * Minute);
        var sampler = new AbsenceSampler(world, starved);
        for (var until = world.NowMs + days * Day; world.NowMs < until;)
        {
            var victim = world.PickLiveNode();
            world.Stop(victim, hostToo: true);
            sampler.OnStopped(victim);
            Observe(world, sampler, 20 * Minute);
            sampler.OnRestarted(victim);
            world.Start(victim, world.PickLiveNode());
            Observe(world, sampler, 100 * Minute);
        }
        sampler.Report(figures);
    }

    private static void Observe(SimWorld world, AbsenceSampler sampler, long forMs)
    {
        for (var until = world.NowMs + forMs; world.NowMs < until;)
        {
            world.RunFor(SampleIntervalMs);
            sampler.Sample();
        }
    }

    private static void Starve(SimWorld world, int number)
    {
        var (node, stallMs) = (world.Nodes[number], Second + world.Random.NextBelow(MaxStallMs));
        if (node.Awake) node.Sleep(stallMs, countsSleep: true);
        world.In(stallMs + 1, () =>
        {
            // A real daemon reports its lag in the same way.
            if (node.Awake) node.Handle(new CoreInput.EventLoopLagged(stallMs), EventKind.Start);
            world.In(Second, () => Starve(world, number));
        });
    }
}
