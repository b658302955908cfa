using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// A model is catalogued that only its origin has, apart from some leading slices on the adding node. The seed chooses
/// the donations, and a size of up to all that <see cref="AdditionForecast"/> admits. The model must get a whole copy
/// in little more than the time of the transfer, and of making room if the network is full.
/// </summary>
internal sealed class OriginOnly(string name, bool isFull) : RealScenario
{
    private const long SliceBytes = 1024 * MiB, OriginRate = 10_000_000;

    public override string Name => name;
    public override string Description =>
        "a model that fits on no node is fetched from its origin" + (isFull ? ", once nodes have made room" : "");
    public override int DefaultNodes => 5;
    protected override ReplicationPolicy Policy =>
        base.Policy with { SliceBytes = SliceBytes, RebalancesWhenFull = true, RescuesSingleCopies = true };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var adder = world.Nodes[0];
        foreach (var node in world.Nodes)
            node.Disk.QuotaBytes = 8 * SliceBytes + world.Random.NextBelow(isFull ? 2 * SliceBytes : 4 * SliceBytes);
        world.OriginBytesPerSecond = OriginRate;
        StartAll(world);
        world.RunFor(10 * Minute);
        if (isFull)
        {
            // A node needs two batches of releases to give up both.
            for (var model = 1; model <= 2; model++) world.AddModel(0, model, slices: 16, SliceBytes / 4);
            WaitForCopies(world, Math.Min(Copies, world.Nodes.Length), Day);
            world.RunFor(10 * Minute);
        }

        var (view, freeBytes) = (adder.Core.View!, adder.Transfers.FreeBytes);
        var most = (int)(AdditionForecast.GetRoomBytes(view, adder.Now, [], freeBytes) / SliceBytes);
        var slices = most - (int)(world.Random.NextBelow(2) * world.Random.NextBelow(most / 2));
        var entry = world.CreateEntry(0, slices, SliceBytes, copies: 0) with { Origin = "https://hub.example/model" };
        var planned = new PlannedAddition(entry.Model, entry.Licence, entry.Bytes, entry.Copies);
        var forecast = AdditionForecast.Compute(view, adder.Now, planned, [], freeBytes);
        if (forecast.Copies == 0) throw new ScenarioFailedException($"{slices} of {most} slices: {forecast}");

        world.PublishEntry(0, world.Founder, entry);
        var leading = world.Random.NextBelow(2) * world.Random.NextBelow(Math.Min(slices, freeBytes / SliceBytes) + 1);
        Store(adder, entry, (int)leading);
        foreach (var node in world.Nodes) node.Transfers.AddOrigin(entry.ModelId);
        var transferMs = Math.Min(slices * SliceBytes, world.Nodes.Max(node => node.Disk.QuotaBytes))
            / OriginRate * Second;
        var waitMs = 20 * Minute + (forecast.Yielding.IsEmpty ? 0 : 4 * Hour);
        figures["s to a whole copy"] = world.RunUntil(
            $"a whole copy of {slices} slices", transferMs + waitMs, Minute,
            () => Enumerable.Range(0, slices).All(slice => world.Oracle.CountCopies(entry.ModelId, slice) > 0),
            () => string.Join("\n  ", world.Live.Select(node => $"n{node.Number}: {node.DescribePlan()}"))) / Second;
        figures["slices"] = slices;
        if (forecast.Yielding.IsEmpty) AssertNothingReleased(world);
    }

    private static void Store(SimNode node, CatalogueEntry entry, int slices)
    {
        for (var slice = 0; slice < slices; slice++)
        {
            node.Disk.CommitSlice((entry.ModelId, slice), SliceBytes, node.Now.UnixMs, node.DiskRandom);
            node.Handle(new CoreInput.SliceVerified(entry.ModelId, slice), EventKind.Verified);
        }
        node.Transfers.ReportCapacity();
    }
}
