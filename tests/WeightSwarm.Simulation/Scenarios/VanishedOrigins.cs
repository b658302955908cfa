using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Some origins vanish in a full network. At first no other origin is checked, so space is shared by replica count
/// alone. Then the others are reported as hosted: the vanished models must reach their raised target in the same space,
/// and the network must settle.
/// </summary>
/// <param name="name">The scenario's name.</param>
/// <param name="nodes">The default number of nodes. Each adds one model.</param>
/// <param name="slices">The number of slices of each model.</param>
/// <param name="space">The number of copies of the whole catalogue that fit.</param>
internal sealed class VanishedOrigins(string name, int nodes, int slices, double space) : RealScenario
{
    private const long SliceBytes = 128 * MiB;
    private const int RaisedTarget = 7, Floor = 3, ModelsPerVanished = 10;
    private const double NodeLoss = 0.3;

    public override string Name => name;
    public override string Description =>
        $"a tenth of the origins vanish in a full network of {slices}-slice models; hosted models make room";
    public override int DefaultNodes => nodes;
    protected override ReplicationPolicy Policy =>
        base.Policy with { RebalancesWhenFull = true, RescuesSingleCopies = true };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        // One copy of each model is held in place.
        SetQuota(world, (long)Math.Round((space - 1) * slices) * SliceBytes);
        StartAll(world);
        world.RunFor(10 * Minute);
        var models = world.Nodes.Select(node => world.AddModel(node.Number, node.Number, slices, SliceBytes)).ToList();
        var vanished = models.Where((_, number) => number % ModelsPerVanished == 0).ToList();
        world.RunUntil("full disks", 3 * Day, Hour, () => world.Nodes.All(node => node.Transfers.FreeBytes == 0));
        foreach (var model in vanished) KeepReporting(world, model, OriginStatus.Gone);
        Settle(world);
        Measure("before");
        var wholeCopiesLoss = 1e6 * Math.Pow(NodeLoss, Math.Floor(space));
        if (SumLoss(models) > 2 * wholeCopiesLoss)
            throw new ScenarioFailedException(
                $"copies are scattered: {SumLoss(models)} ppm would be lost, and {wholeCopiesLoss:0} of whole copies");
        var (released, missing) =
            (world.Releases.Released.Proven, CountReplicas(world, vanished).Sum(copies => RaisedTarget - copies));

        foreach (var model in models.Except(vanished)) KeepReporting(world, model, OriginStatus.There);
        figures["s to the raised target"] = world.RunUntil(
            $"{RaisedTarget} copies of the vanished models", 7 * Day, Minute,
            () => CountReplicas(world, vanished).Min() >= RaisedTarget,
            () => $"they have {CountReplicas(world, vanished).Min()}") / Second;
        Settle(world);
        AssertNoFetchActivity(world, Day);
        Measure("after");
        figures["slices given up"] = released = world.Releases.Released.Proven - released;
        // A copy that is given up may be partly on nodes that have the vanished model. Other models must get that
        // space.
        var isWasteful = released > missing + slices * vanished.Count
            || figures["replicas after"] != figures["replicas before"];
        if (world.GetMinCopies() < Floor || isWasteful)
            throw new ScenarioFailedException($"{world.DescribeCopies()}; {released} released for {missing} needed");

        void Measure(string when)
        {
            figures[$"replicas {when}"] = CountReplicas(world, models).Sum();
            figures[$"ppm lost {when}"] = SumLoss(vanished);
            figures[$"ppm lost with the hub {when}"] = SumLoss(models);
        }

        long SumLoss(List<CatalogueEntry> irreplaceable) => (long)Math.Round(1e6 / models.Count * irreplaceable.Sum(
            model => ComputeLoss(
                [.. Enumerable.Range(0, slices).Select(at => world.Oracle.GetHolders(model.ModelId, at).ToArray())])));
    }

    private static void KeepReporting(SimWorld world, CatalogueEntry model, OriginStatus state)
    {
        foreach (var node in world.Nodes.Where(node => node.Disk.Has(model.ModelId, 0)))
            node.Handle(
                new CoreInput.OriginChecked(model.ModelId, new(state, "", node.Now.UnixMs, node.Now.UnixMs)),
                EventKind.Publish);
        world.In(world.Timings.LeaseTtlMs / 2, () => KeepReporting(world, model, state));
    }

    private static void Settle(SimWorld world)
    {
        long seen = -1;
        world.RunUntil(
            "half a day without a fetch", 7 * Day, Day / 2, () => seen == (seen = world.Metrics.FetchesStarted));
    }

    private IEnumerable<int> CountReplicas(SimWorld world, List<CatalogueEntry> models) => models.SelectMany(
        model => Enumerable.Range(0, slices).Select(slice => world.Oracle.CountCopies(model.ModelId, slice)));

    /// <summary>Computes the exact chance that some slice loses all holders, if nodes fail independently.</summary>
    private static double ComputeLoss(List<int[]> holders)
    {
        if (holders.Count == 0) return 0;
        if (holders.MinBy(some => some.Length) is not [var node, ..]) return 1;
        return NodeLoss * ComputeLoss(holders.ConvertAll(some => Array.FindAll(some, other => other != node)))
            + (1 - NodeLoss) * ComputeLoss(holders.FindAll(some => !some.Contains(node)));
    }
}
