using System.Net;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// 30% of the nodes advertise every slice, hold nothing, and answer each challenge with data fetched from a real
/// holder, possibly the challenger. Audits cannot detect this. They are in two subnets, so they count as at most two
/// replicas of a slice. No trim or drain may rely on proofs from a single subnet.
/// </summary>
internal sealed class Outsourcing : Scenario
{
    private const int Copies = 5, ManyCopies = 8, Models = 4, Slices = 4, Networks = 2, RealCopies = Copies - Networks;

    public override string Name => "outsource";
    public override string Description =>
        "30 %, in two /24s, hold nothing and pass audits with others' data; trims and drains stay safe";
    public override int DefaultNodes => 20;
    protected override ReplicationPolicy Policy => new(Copies, TimingProfile.Drill, FailureDomainRule.Subnet, 64 * MiB);

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace)
    {
        var world = base.Build(seed, nodes, trace);
        var honest = nodes - nodes * 3 / 10;
        for (var node = 0; node < nodes; node++)
            world.Net.SetAddress(node, new IPAddress(node < honest
                ? [(byte)(20 + node / 200), (byte)(node % 200), 7, 1]
                : [98, (byte)(node % Networks), 7, (byte)node]));
        for (var node = honest; node < nodes; node++) world.Audits.Outsourcers.Add(node);
        world.Releases.FakeDomains = Networks;
        return world;
    }

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var liars = world.Nodes.Where(n => world.Audits.Outsourcers.Contains(n.Number)).ToList();
        var honest = world.Nodes.Except(liars).ToList();
        SetQuota(world, 4096 * MiB);
        StartAll(world);
        world.RunFor(5 * Second);
        for (var model = 0; model < Models; model++) AddModel(world, model, honest, liars);
        WaitForCopies(world, RealCopies, 3 * Minute);
        world.RunFor(Minute);
        figures["fewest real copies"] = AssertMinCopies(world, RealCopies, _ => true);
        Trim(world, figures);
        Drain(world, honest, figures);
        figures["fewest after the drains"] = AssertMinCopies(world, RealCopies, _ => true);
        if (world.Releases.Released.Unproven > 0)
            throw new ScenarioFailedException("slices were released without proofs of possession");
        foreach (var liar in liars) world.Stop(liar.Number, hostToo: true);
        figures["s to target copies without them"] = WaitForCopies(world, Copies, 10 * Minute) / Second;
    }

    private static void AddModel(SimWorld world, int number, List<SimNode> honest, List<SimNode> liars)
    {
        var at = honest[(int)world.Random.NextBelow(honest.Count)].Number;
        var entry = world.AddModel(at, number, Slices, 64 * MiB, copies: number % 2 == 0 ? ManyCopies : Copies);
        foreach (var liar in liars)
        {
            for (var slice = 0; slice < entry.Slices; slice++) liar.Faults.AddUndetected(entry.ModelId, slice);
            liar.Handle(
                new Core.Protocol.Messages.CoreInput.HeldSlicesReported(
                    entry.ModelId, SliceSet.All(entry.Slices), InPlace: true),
                EventKind.Verified);
        }
    }

    private static void Trim(SimWorld world, SortedDictionary<string, long> figures)
    {
        const int Floor = RealCopies + ReleaseProcedure.TrimMargin;
        var trimmed = world.Entries.Where(e => e.Copies == ManyCopies).Select(e => e.ModelId).ToHashSet();
        foreach (var model in trimmed) world.ChangeCopies(0, model, Copies);
        figures["s to trim"] = world.RunUntil("surplus is trimmed", 20 * Minute, Second,
            () => AssertMinCopies(world, Floor, trimmed.Contains) == Floor,
            () => world.DescribeCopies() + "\n  " + string.Join("\n  ",
                world.Nodes.SelectMany(n => n.Core.Releases.Select(r => $"n{n.Number}: {r}")))) / Second;
        world.RunFor(2 * Minute);
        figures["slices trimmed"] = world.Releases.Released.Proven;
        figures["fewest after the trims"] = AssertMinCopies(world, Floor, trimmed.Contains);
    }

    private static void Drain(SimWorld world, List<SimNode> honest, SortedDictionary<string, long> figures)
    {
        var leaving = world.Random.Pick(honest.Count - 1, honest.Count / 4).Select(n => honest[n + 1]).ToList();
        foreach (var node in leaving) node.UpdateDescription(draining: true);
        foreach (var node in leaving) node.DemandRelease(ReleaseReason.Drain, long.MaxValue);
        figures["s to empty donations"] = world.RunUntil("the drained nodes hold nothing", 10 * Minute, Second,
            () => leaving.All(n => n.Disk.Intact.Keys.All(k => n.Disk.Intact[k] == 0)), world.DescribeCopies) / Second;
    }

    private static int AssertMinCopies(SimWorld world, int floor, Predicate<Core.Common.Values.Hash256> filter)
    {
        var min = world.Entries.Where(e => filter(e.ModelId)).Min(
            e => Enumerable.Range(0, e.Slices).Min(slice => world.Oracle.CountCopies(e.ModelId, slice)));
        return min >= floor ? min
            : throw new ScenarioFailedException($"fewer than {floor} real copies: {world.DescribeCopies()}");
    }
}
