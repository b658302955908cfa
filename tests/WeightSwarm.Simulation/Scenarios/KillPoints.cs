using System.Globalization;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Sends SIGKILL at random moments of download, verification and publication (500 kills per seed, 10,000 over twenty
/// seeds). After a restart, recorded slices are held immediately, nothing else is advertised, and little is fetched
/// twice. CrashTests does the same a few times with real daemons.
/// </summary>
internal sealed class KillPoints(string name, int kills) : Scenario
{
    private const int KillsPerModel = 25;
    private const long MaxRefetchedBytes = 64 * MiB;

    public override string Name => name;
    public override string Description => string.Create(CultureInfo.InvariantCulture,
        $"{kills} kills during downloads, flushes and publication of holdings; drill timings");
    public override int DefaultNodes => 6;
    protected override ReplicationPolicy Policy => new(3, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB);

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) => new(seed, nodes, Policy, trace)
    {
        FlushMs = 300,
        DownBytesPerSecond = 20_000_000,
        UpBytesPerSecond = 20_000_000,
    };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 64L << 30);
        StartAll(world);
        world.RunFor(5 * Second);
        var busy = 0;
        for (var kill = 0; kill < kills; kill++)
        {
            if (kill % KillsPerModel == 0) world.AddModel(0, kill, 4, 64 * MiB);
            world.RunFor(world.Random.NextBelow(1_500));
            // Prefer a node that is fetching: killing an idle one tests little.
            var fetching = world.Live.Where(n => n.Transfers.Count > 0).ToList();
            var node = fetching.Count > 0 ? fetching[(int)world.Random.NextBelow(fetching.Count)]
                : world.Nodes[world.Random.NextBelow(world.Nodes.Length)];
            busy += fetching.Count > 0 ? 1 : 0;
            KillAndStart(world, node);
        }
        figures["kills during fetches"] = busy;
        WaitForCopies(world, 3, 5 * Minute);
        WaitForEqualViews(world, Minute);
        var refetched = world.Metrics.TransferredBytes - world.Nodes.Sum(
            n => n.Disk.UsedBytes) - world.Metrics.WastedBytes;
        figures["MiB fetched twice"] = refetched >> 20;
        if (refetched > MaxRefetchedBytes * kills)
            throw new ScenarioFailedException($"{refetched} bytes were fetched twice in {kills} kills");
    }

    private static void KillAndStart(SimWorld world, SimNode node)
    {
        var recorded = node.Disk.Recorded.ToList();
        world.Stop(node.Number, hostToo: false);
        world.RunFor(world.Random.NextBelow(800));
        world.Start(node.Number, world.PickLiveNode());
        foreach (var (model, slice) in recorded)
            if (!node.Core.Held.TryGetValue(model, out var held) || !held.Contains(slice))
                throw new ScenarioFailedException($"after a kill n{node.Number} has forgotten slice {slice}");
    }
}
