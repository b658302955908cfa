using System.Globalization;
using WeightSwarm.Simulation.Reports;

namespace WeightSwarm.Simulation.Packing;

/// <summary>How one or more networks have used their space, in bytes.</summary>
/// <param name="Used">The donated space that is in use.</param>
/// <param name="Fragments">The part of it that completes no copy.</param>
/// <param name="Surviving">The size of the models that survive the loss of any one node.</param>
/// <param name="Offline">The same for <see cref="PackingNetwork.PackOffline"/>.</param>
/// <param name="Fetched">All that was downloaded.</param>
/// <param name="Unsettled">The number of networks that never stopped fetching and releasing.</param>
internal sealed record PackingResult(
    long Used, long Fragments, long Surviving, long Offline, long Fetched, int Unsettled)
{
    public double FragmentShare => (double)Fragments / Math.Max(1, Used);

    public double ShareOfOffline => Offline == 0 ? 1 : (double)Surviving / Offline;

    public bool MeetsGoals => FragmentShare <= 0.05 && ShareOfOffline >= 0.9 && Unsettled == 0;

    public PackingResult Add(PackingResult other) => new(
        Used + other.Used, Fragments + other.Fragments, Surviving + other.Surviving, Offline + other.Offline,
        Fetched + other.Fetched, Unsettled + other.Unsettled);

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Used / 1e9:0} GB used, {100 * FragmentShare:0.0} % in fragments, {ShareOfOffline:0.000} of the offline " +
        $"packing, {(double)Fetched / Math.Max(1, Used):0.00} bytes fetched for each one used, {Unsettled} unsettled");
}

/// <summary>The packing command: measures how well full networks spend their space on whole copies.</summary>
internal static class PackingRun
{
    /// <summary>Returns 0 if the networks together meet the goals, 1 if not, and 2 for invalid arguments.</summary>
    public static int Run(string[] args, TextWriter output, TextWriter errors)
    {
        if (RunOptions.Parse(args, out _) is not { Nodes: null or >= 3 } options)
        {
            errors.WriteLine(Help.GetText("packing"));
            return 2;
        }
        var seeds = Enumerable.Range(0, (int)(options.LastSeed - options.FirstSeed + 1))
            .Select(offset => options.FirstSeed + (ulong)offset);
        var total = new PackingResult(0, 0, 0, 0, 0, 0);
        foreach (var (seed, result) in seeds.AsParallel().AsOrdered().WithMergeOptions(ParallelMergeOptions.NotBuffered)
            .WithDegreeOfParallelism(options.Jobs).Select(seed => (seed, Measure(seed, options.Nodes))))
        {
            output.WriteLine($"seed {seed}: {result}");
            total = total.Add(result);
        }
        output.WriteLine($"all: {total}");
        return total.MeetsGoals ? 0 : 1;
    }

    /// <summary>Runs the network of one seed. <paramref name="nodes"/> is null to draw 3 to 12.</summary>
    public static PackingResult Measure(ulong seed, int? nodes)
    {
        var network = new PackingNetwork(seed, nodes);
        var world = new PackingWorld(network, seed);
        var hasSettled = world.RunUntilQuiet();
        long used = 0, fragments = 0, surviving = 0;
        foreach (var entry in network.Models.Select(model => model.Entry))
        {
            var replicas = world.CountReplicas(entry);
            long SumAbove(int copies) =>
                replicas.Select((count, at) => (count - copies) * entry.GetSliceBytes(at)).Sum();
            used += SumAbove(1);
            fragments += SumAbove(replicas.Min());
            if (replicas.Min() >= 2) surviving += entry.Bytes;
        }
        return new PackingResult(
            used, fragments, surviving, network.PackOffline(), world.FetchedBytes, hasSettled ? 0 : 1);
    }
}
