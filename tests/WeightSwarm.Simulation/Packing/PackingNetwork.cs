using System.Buffers.Binary;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Simulation.Churn;

namespace WeightSwarm.Simulation.Packing;

/// <summary>A machine that joins at <c>JoinsMs</c>, and is off for <c>SleepsMs</c> of each day.</summary>
internal sealed record PackingMachine(long DonatedBytes, long JoinsMs, long SleepsMs, long BedtimeMs)
{
    public bool IsAsleep(long nowMs) => (nowMs + BedtimeMs) % ChurnSettings.Day < SleepsMs;
}

/// <summary>A model that the machine <c>Owner</c> shares from its own folder from <c>AddedMs</c> on.</summary>
internal sealed record PackingModel(CatalogueEntry Entry, int Owner, long AddedMs);

/// <summary>
/// The machines and models of one run, with the rules of a new network. Models have 1 GB to 1 TB, and donations differ
/// by up to a factor of 20; both are log-uniform. The owners' folders and the donations together hold 1.2 to 3 copies
/// of the catalogue. A third of the machines join late, and a third sleep for 8 to 14 hours a day.
/// </summary>
internal sealed class PackingNetwork
{
    /// <summary>The time by which every machine has joined and every model has been added.</summary>
    public const long ArrivalsMs = 8 * ChurnSettings.Day;

    private const int LeafBytes = 16 << 10;

    /// <param name="seed">Determines the whole network.</param>
    /// <param name="nodes">The number of machines; null to draw 3 to 12.</param>
    public PackingNetwork(ulong seed, int? nodes)
    {
        var random = new SplitMix64(SplitMix64.Mix(seed));
        var count = nodes ?? 3 + (int)random.NextBelow(10);
        // A planner pass takes time for each slice and each node, so both slices and steps grow with the network.
        (var sliceBytes, StepMs) = count <= 16 ? (8L << 30, ChurnSettings.Hour) : (16L << 30, 31 * ChurnSettings.Hour);
        Policy = new ReplicationPolicy(5, TimingProfile.Real, FailureDomainRule.Node, sliceBytes)
        {
            RebalancesWhenFull = true,
            RescuesSingleCopies = true,
        };
        var early = count - count / 3;
        Models = [.. Enumerable.Range(0, count / 8 + 6 + (int)random.NextBelow(13)).Select(number => new PackingModel(
            CreateEntry(seed, number, (long)(1e9 * DrawLogUniform(random, 1000)), sliceBytes),
            (int)random.NextBelow(early), random.NextBelow(ArrivalsMs / StepMs) * StepMs))];
        var donatedBytes = Models.Sum(model => model.Entry.Bytes) / 100 * (20 + random.NextBelow(181));
        var shares = Enumerable.Range(0, count).Select(_ => DrawLogUniform(random, 20)).ToList();
        Machines = [.. shares.Select((share, number) => new PackingMachine(
            (long)(donatedBytes * share / shares.Sum()), number < early ? 0 : random.NextBelow(ArrivalsMs),
            random.NextBelow(3) == 0 ? (8 + random.NextBelow(7)) * ChurnSettings.Hour : 0,
            random.NextBelow(24) * ChurnSettings.Hour))];
    }

    public ReplicationPolicy Policy { get; }

    /// <summary>How often machines wake and sleep, and idle ones plan. Steps fall on every hour of the day.</summary>
    public long StepMs { get; }

    public PackingMachine[] Machines { get; }
    public PackingModel[] Models { get; }

    /// <summary>
    /// Returns the most bytes of models that can have a second copy: the best of 1,000 random orders of the final
    /// catalogue, each packed by best fit and by worst fit. A copy may span any donations except its owner's.
    /// </summary>
    public long PackOffline()
    {
        var random = new SplitMix64(1);
        return Enumerable.Range(0, 1000).Select(_ => Models.OrderBy(_ => random.Next()).ToList())
            .Max(order => Math.Max(Pack(order, isBestFit: false), Pack(order, isBestFit: true)));
    }

    private long Pack(List<PackingModel> models, bool isBestFit)
    {
        var (free, packed) = (Array.ConvertAll(Machines, machine => machine.DonatedBytes), 0L);
        foreach (var model in models)
        {
            var left = (long[])free.Clone();
            if (Enumerable.Range(0, model.Entry.Slices).All(slice => TryPlace(left, model, slice, isBestFit)))
                (free, packed) = (left, packed + model.Entry.Bytes);
        }
        return packed;
    }

    private static bool TryPlace(long[] free, PackingModel model, int slice, bool isBestFit)
    {
        var (bytes, chosen) = (model.Entry.GetSliceBytes(slice), -1);
        for (var node = 0; node < free.Length; node++)
            if (node != model.Owner && free[node] >= bytes && (chosen < 0 || free[node] < free[chosen] == isBestFit))
                chosen = node;
        if (chosen >= 0) free[chosen] -= bytes;
        return chosen >= 0;
    }

    private static double DrawLogUniform(SplitMix64 random, int max) =>
        Math.Pow(max, random.NextBelow(1_000_001) / 1e6);

    private static CatalogueEntry CreateEntry(ulong seed, int number, long bytes, long sliceBytes)
    {
        var name = new byte[12];
        BinaryPrimitives.WriteUInt64BigEndian(name, seed);
        BinaryPrimitives.WriteInt32BigEndian(name.AsSpan(8), number);
        var (leaves, leavesPerSlice) = ((int)(bytes / LeafBytes), (int)(sliceBytes / LeafBytes));
        return new CatalogueEntry
        {
            ModelId = Hash256.Compute(name),
            Model = $"org/model-{number}",
            Revision = "main",
            InfoHashV1 = [],
            ManifestHash = default,
            MetainfoHash = default,
            MetainfoBytes = 1,
            PieceLength = 1 << 20,
            Pieces = (leaves + 63) / 64,
            PiecesPerSlice = leavesPerSlice / 64,
            Bytes = (long)leaves * LeafBytes,
            Files = 1,
            Licence = "MIT",
            SliceLeaves = [.. Enumerable.Range(0, (leaves + leavesPerSlice - 1) / leavesPerSlice)
                .Select(slice => Math.Min(leavesPerSlice, leaves - slice * leavesPerSlice))],
        };
    }
}
