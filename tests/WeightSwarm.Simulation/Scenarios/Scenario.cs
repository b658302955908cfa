using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>A sequence of events to simulate, with the checks it must pass.</summary>
internal abstract class Scenario
{
    protected const long Second = 1_000, Minute = 60 * Second, Hour = 60 * Minute, Day = 24 * Hour, MiB = 1 << 20;

    private const int ManyNodes = 200;

    public abstract string Name { get; }
    public abstract string Description { get; }
    public abstract int DefaultNodes { get; }
    protected abstract ReplicationPolicy Policy { get; }

    /// <summary>Creates the world for one seed.</summary>
    public virtual SimWorld Build(ulong seed, int nodes, TextWriter? trace) => new(seed, nodes, Policy, trace);

    /// <summary>
    /// Runs the scenario and adds its figures. A failed check throws <see cref="ScenarioFailedException"/>.
    /// </summary>
    public abstract void Run(SimWorld world, SortedDictionary<string, long> figures);

    /// <summary>
    /// Starts all nodes within a second, or ten per second if there are hundreds. Each bootstraps from the first node,
    /// which publishes the charter, or in larger worlds from any running node.
    /// </summary>
    protected static void StartAll(SimWorld world)
    {
        var gapMs = world.Nodes.Length > ManyNodes ? Second / 10 : Second / world.Nodes.Length;
        world.Start(0);
        world.PublishCharter(0);
        for (var node = 1; node < world.Nodes.Length; node++)
        {
            world.RunFor(gapMs);
            world.Start(node, world.Nodes.Length > 60 ? world.PickLiveNode() : 0);
        }
    }

    /// <summary>
    /// Starts the first nodes at the given interval. Each bootstraps from node 0, which publishes the charter.
    /// </summary>
    protected static void StartFirst(SimWorld world, int nodes, long gapMs)
    {
        world.Start(0);
        world.PublishCharter(0);
        for (var node = 1; node < nodes; node++)
        {
            world.RunFor(gapMs);
            world.Start(node, 0);
        }
    }

    protected static void SetQuota(SimWorld world, long bytes, params int[] except)
    {
        foreach (var node in world.Nodes.Where(n => !except.Contains(n.Number))) node.Disk.QuotaBytes = bytes;
    }

    /// <summary>Waits until all running nodes have the same records.</summary>
    protected static long WaitForEqualViews(SimWorld world, long withinMs) =>
        world.RunUntil("views equal", withinMs, world.TickMs, world.ViewsEqual, world.DescribeViewDifferences);

    /// <summary>Waits until every slice has the given number of replicas.</summary>
    protected static long WaitForCopies(SimWorld world, int copies, long withinMs) => world.RunUntil(
        $"{copies} copies of every slice", withinMs, world.FetchStepMs, () => world.GetMinCopies() >= copies,
        () => world.DescribeCopies() + "\n  " + string.Join(
            "\n  ", world.Live.Select(n => $"n{n.Number}: {n.DescribePlan()}")));

    /// <summary>
    /// Picks 30% of the nodes such that every slice survives their loss. A lost slice cannot be repaired, so waiting
    /// for it would not test the planner.
    /// </summary>
    protected static List<int> PickThirtyPercent(SimWorld world)
    {
        while (true)
        {
            var some = world.Random.Pick(world.Nodes.Length, world.Nodes.Length * 3 / 10);
            if (world.CountLostSlices(n => !some.Contains(n.Number)) == 0) return some;
        }
    }

    /// <summary>Checks that no fetch starts or is cancelled for the given time.</summary>
    protected static void AssertNoFetchActivity(SimWorld world, long forMs)
    {
        var before = (world.Metrics.FetchesStarted, world.Metrics.FetchesStopped);
        world.RunFor(forMs);
        var after = (world.Metrics.FetchesStarted, world.Metrics.FetchesStopped);
        if (before != after)
            throw new ScenarioFailedException(
                $"the network does not settle: {after.FetchesStarted - before.FetchesStarted} fetches started, " +
                $"{after.FetchesStopped - before.FetchesStopped} cancelled within {forMs / 1000} s");
    }
}
