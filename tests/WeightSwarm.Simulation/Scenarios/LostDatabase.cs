using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// The database is deleted, or set aside as corrupt, on one node and then on 30% simultaneously. The nodes rejoin, scan
/// their donations and hold the slices again. Nothing may be deleted.
/// </summary>
internal sealed class LostDatabase : RealScenario
{
    private const long JoinMs = 5 * Minute;

    public override string Name => "database-lost";
    public override string Description =>
        "1 node and then 30 % lose their databases; their data is scanned and held again";
    public override int DefaultNodes => 20;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        Fill(world, figures);
        var fetchedBefore = world.Metrics.FetchedBytes;
        figures["s until one holds all again"] =
            LoseDatabases(world, [1 + (int)world.Random.NextBelow(world.Nodes.Length - 1)]) / Second;
        world.RunFor(Hour);
        var some = world.Random.Pick(world.Nodes.Length - 1, world.Nodes.Length * 3 / 10).ConvertAll(n => n + 1);
        figures["s until 30 % hold all again"] = LoseDatabases(world, some) / Second;
        AssertConverges(world, figures, 10 * Minute);
        AssertNothingReleased(world);
        figures["MiB fetched needlessly"] = (world.Metrics.FetchedBytes - fetchedBefore) >> 20;
    }

    private static long LoseDatabases(SimWorld world, List<int> numbers)
    {
        var before = numbers.ToDictionary(n => n, n => world.Nodes[n].Disk.Intact.Keys.ToList());
        foreach (var number in numbers)
        {
            world.Stop(number, hostToo: false);
            world.Nodes[number].LoseStore();
        }
        world.RunFor(Minute);
        foreach (var number in numbers) world.Start(number, 0);
        var scanMs = before.Max(b => b.Value.Sum(k => world.GetEntry(k.Model).GetSliceBytes(k.Slice)))
            * Second / world.ReadBytesPerSecond;
        return world.RunUntil("all stored slices are held again", JoinMs + scanMs, Second,
            () => before.All(b => b.Value.All(k => Holds(world.Nodes[b.Key], k))),
            () => string.Join(", ", before.Select(b =>
                $"n{b.Key} {b.Value.Count(k => Holds(world.Nodes[b.Key], k))} of {b.Value.Count}")));
    }

    private static bool Holds(SimNode node, (Core.Common.Values.Hash256 Model, int Slice) key)
    {
        if (!node.Disk.Has(key.Model, key.Slice))
            throw new ScenarioFailedException($"n{node.Number} deleted slice {key.Slice} after losing its database");
        return node.Core.Held.TryGetValue(key.Model, out var held) && held.Contains(key.Slice);
    }
}
