using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// One donor copies models of all sizes from holders of all speeds and from an origin. The seed pairs sizes with rates.
/// The check uses only the bytes that arrive: while a source has a slice that the donor lacks, it must send at no less
/// than half of its rate. A model of 2 MB must also be copied promptly, whatever else its holder has.
/// </summary>
internal sealed class MixedSources : Scenario
{
    private const long GiB = 1024 * MiB, RoundMs = 5 * Minute;

    private static readonly long[] _sizes = [2 * MiB, 60 * MiB, GiB, 16 * GiB, 140 * GiB, 652 * GiB];
    private static readonly long[] _rates = [20_000, 200_000, 1_250_000, 5_000_000, 25_000_000, 100_000_000];

    public override string Name => "sources";
    public override string Description => "models of 2 MB to 700 GB, from sources of 20 kB/s to 100 MB/s";
    public override int DefaultNodes => 8;
    protected override ReplicationPolicy Policy => new(2, TimingProfile.Real, FailureDomainRule.Node, GiB);

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) => new(seed, nodes, Policy, trace)
    {
        FetchStepMs = 2 * Second,
        FetchTimeoutMs = long.MaxValue,
        // The donor's line is never the limit.
        DownBytesPerSecond = 10_000_000_000,
    };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var donor = world.Nodes[0];
        donor.Disk.QuotaBytes = 20_000 * GiB;
        StartAll(world);
        world.RunFor(10 * Minute);
        var holders = world.Nodes.Skip(1).Take(_rates.Length + 1).ToList();
        var rates = _rates.OrderBy(_ => world.Random.Next()).Prepend(_rates[0]).ToList();
        foreach (var (holder, rate) in holders.Zip(rates)) holder.UpBytesPerSecond = rate;
        // The origin has the models of the first holder, which is the slowest.
        world.OriginBytesPerSecond = _rates[world.Random.NextBelow(_rates.Length)];
        rates[0] += world.OriginBytesPerSecond;

        Dictionary<Hash256, int> sourceOf = [];
        var received = new long[holders.Count];
        world.Transferred += (_, model, _, bytes) => received[sourceOf[model]] += bytes;
        var lowestPercent = 100L;
        foreach (var bytes in _sizes.Concat(_sizes).OrderBy(_ => world.Random.Next()).ToList())
        {
            var source = (int)world.Random.NextBelow(holders.Count);
            var sliceBytes = Math.Min(bytes, GiB);
            var added = world.AddModel(holders[source].Number, sourceOf.Count, (int)(bytes / sliceBytes), sliceBytes);
            sourceOf[added.ModelId] = source;
            if (source == 0) donor.Transfers.AddOrigin(added.ModelId);
            Array.Clear(received);
            world.RunFor(RoundMs);

            foreach (var waiting in world.Entries.Where(entry => !IsCopied(entry)))
            {
                var at = sourceOf[waiting.ModelId];
                lowestPercent = Math.Min(lowestPercent, 100 * received[at] / (rates[at] * RoundMs / Second));
                if (lowestPercent < 50)
                    throw new ScenarioFailedException(
                        $"a source of {rates[at]} B/s sent at {lowestPercent} % of that while {waiting.Model} " +
                        $"waited. The plan: {donor.DescribePlan()}");
            }
            if (bytes == _sizes[0])
                world.RunUntil("the smallest model is copied", 20 * Minute, Minute, () => IsCopied(added));
        }
        figures["lowest % of a source's rate"] = lowestPercent;

        bool IsCopied(CatalogueEntry entry) =>
            Enumerable.Range(0, entry.Slices).All(slice => donor.Disk.Has(entry.ModelId, slice));
    }
}
