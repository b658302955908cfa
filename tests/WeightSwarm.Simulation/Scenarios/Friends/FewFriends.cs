using System.Net;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios.Friends;

/// <summary>
/// A few friends with the default rules and home lines. The seed decides who has a server, a laptop or an office
/// machine, who is behind NAT or shares a home, and when they join, go on holiday, reach a monthly cap, add models and
/// die. <see cref="CopyingOracle"/>, <see cref="FirstCopyOracle"/>, <see cref="VerdictOracle"/> and
/// <see cref="TrafficOracle"/> watch throughout.
/// </summary>
internal sealed class FewFriends(string name, int nodes, int days) : Scenario
{
    private const long SampleMs = 5 * Minute, GiB = 1024 * MiB;
    private const int Models = 6;

    public int Days => days;
    public override string Name => name;
    public override string Description => $"{days} days among friends: nights, holidays, NAT, caps, joins and deaths";
    public override int DefaultNodes => nodes;
    protected override ReplicationPolicy Policy => ReplicationPolicy.Default;

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) =>
        // Half of the networks keep the default target.
        new(seed, nodes, Policy with { Copies = (seed % 4) switch { 0 => 2, 1 => 3, _ => Policy.Copies } }, trace)
        {
            PieceBytes = 16 << 20,
            FetchStepMs = 30 * Second,
            // The daemon's transfers never time out by themselves.
            FetchTimeoutMs = long.MaxValue,
            KeepsCancelledData = true,
            DownBytesPerSecond = 12_500_000,
            UpBytesPerSecond = 2_500_000,
        };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        // Its own source, so that the story does not depend on what the nodes do.
        var random = new SplitMix64(world.Seed ^ 0x66_7269_656e_6473);
        var machines = CreateMachines(world, random);
        var traffic = new TrafficOracle(world, machines);
        var copying = new CopyingOracle(world, machines);
        var firstCopies = new FirstCopyOracle(world, machines);
        var verdicts = new VerdictOracle(world, machines);
        world.RunFor(12 * Hour);
        machines[0].Join();
        world.PublishCharter(0);
        ScheduleStory(world, machines, random);
        // Chance alone almost never lets a holder stop in the few minutes of a first copy, with another model waiting.
        for (var episode = 0; episode < 2; episode++)
        {
            var (number, isCapped, draws) = (Models + 2 * episode, episode == 0, random.Split());
            traffic.ExpectTakeover(world.CreateEntry(number, slices: 1, GiB, copies: 0).ModelId);
            world.In(Day + random.NextBelow(days * Day / 5), () => Hinder(world, machines, number, isCapped, draws));
        }
        for (var until = world.NowMs + days * Day; world.NowMs < until;)
        {
            for (var sampled = 0L; sampled < SampleMs; sampled += Minute)
            {
                world.RunFor(Minute);
                firstCopies.Check();
            }
            copying.Check();
            verdicts.Check();
            traffic.Check();
        }
        copying.Report(figures);
        firstCopies.Report(figures);
        verdicts.Report(figures);
        traffic.Report(figures);
    }

    private Machine[] CreateMachines(SimWorld world, SplitMix64 random)
    {
        world.Net.HasRelays = true;
        var count = world.Nodes.Length;
        var sharesHome = count >= 5 && random.NextBelow(2) == 0;
        return [.. world.Nodes.Select(node =>
        {
            var number = node.Number;
            var home = sharesHome && number == 2 ? 1 : number;
            world.Net.SetAddress(number, new IPAddress([80, (byte)(home + 1), 0, (byte)(number + 1)]));
            // One member must accept connections.
            world.Net.Topology.BehindNat[number] = number > 0 && random.NextBelow(10) < 7;
            node.Disk.QuotaBytes = 200 * GiB;
            var draw = random.NextBelow(10);
            return new Machine(world, node, random.Split())
            {
                Habit = draw < (number == 0 ? 8 : 3) ? Habit.Server : draw < 8 || number == 0 ? Habit.Laptop
                    : Habit.Office,
                Home = home,
                Holiday = (3 + random.NextBelow(2 * days), 4 + random.NextBelow(11)),
            };
        })];
    }

    private void ScheduleStory(SimWorld world, Machine[] machines, SplitMix64 random)
    {
        var late = machines.Length < 3 ? 0 : random.NextBelow(1 + machines.Length / 3);
        foreach (var machine in machines.Skip(1))
        {
            var isLate = machine.Node.Number >= machines.Length - late;
            world.In((isLate ? (2 + random.NextBelow(days / 2)) * Day : 0) + random.NextBelow(Hour), () => machine.Join(
                [.. machines.Where(m => m.HasJoined && m.IsDialable).Select(m => m.Node.Number)]));
            if (random.NextBelow(3) > 0) continue;
            var cappedMs = random.NextBelow(days * Day);
            world.In(cappedMs, () => machine.SetCapped(true));
            world.In(cappedMs + Day + random.NextBelow(9 * Day), () => machine.SetCapped(false));
        }
        for (var model = 0; model < Models; model++)
        {
            var (number, slices, draws) = (model, 1 + (int)random.NextBelow(4), random.Split());
            var atMs = 2 * Hour + random.NextBelow((model < Models / 2 ? 1 + days / 10 : days - 2) * Day);
            world.In(atMs, () => Add(world, machines, number, slices, draws));
        }
        // One machine in three dies; in every third story, all of them together.
        var (together, firstMs) = (random.NextBelow(3) == 0, days * Day / 4 + random.NextBelow(days * Day / 2));
        foreach (var victim in random.Pick(machines.Length, Math.Max(1, machines.Length / 3)).Select(n => machines[n]))
            world.In(together ? firstMs : days * Day / 4 + random.NextBelow(days * Day / 2), () =>
            {
                if (victim.HasJoined) victim.Die();
            });
    }

    /// <summary>
    /// Adds a model whose holder reaches its cap or limits its uplink during the first copy, for half an hour. Another
    /// machine then adds a second model.
    /// </summary>
    private static void Hinder(SimWorld world, Machine[] machines, int number, bool isCapped, SplitMix64 random)
    {
        var ready = machines.Where(m => m.Node is { Awake: true, IsPaused: false, Core.Charter: not null }).ToList();
        if (ready.Count < Math.Min(3, machines.Count(m => m is { HasJoined: true, IsDead: false })) || ready.Count < 2)
        {
            world.In(Hour, () => Hinder(world, machines, number, isCapped, random));
            return;
        }
        var pair = random.Pick(ready.Count, 2).Select(n => ready[n]).ToList();
        world.AddModel(pair[0].Node.Number, number, slices: 3, GiB);
        world.In(2 * Minute, () => SetHindered(true));
        world.In(32 * Minute, () => SetHindered(false));
        world.In(2 * Minute + 20 * Second, () =>
        {
            if (pair[1].Node.Awake) world.AddModel(pair[1].Node.Number, number + 1, slices: 1, GiB);
        });

        void SetHindered(bool isHindered)
        {
            if (isCapped) pair[0].SetCapped(isHindered);
            else pair[0].Node.UpBytesPerSecond = isHindered ? 20_000 : null;
        }
    }

    private static void Add(SimWorld world, Machine[] machines, int number, int slices, SplitMix64 random)
    {
        var ready = machines.Where(m => m.Node.Awake && m.Node.Core.Charter is not null).ToList();
        if (ready.Count == 0) world.In(Hour, () => Add(world, machines, number, slices, random));
        else world.AddModel(ready[(int)random.NextBelow(ready.Count)].Node.Number, number, slices, GiB);
    }
}
