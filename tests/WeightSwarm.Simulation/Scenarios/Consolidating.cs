using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Scattered copies become whole within the traffic budget, and then nothing moves. The fragments stay until another
/// model needs their space, and are then released with proofs.
/// </summary>
internal sealed class Consolidating : Scenario
{
    private const int Parts = 24, Copies = 3;
    private const long PartBytes = 256 * MiB;

    public override string Name => "consolidate";
    public override string Description => "three copies of 24 slices start out spread over eight nodes; drill timings";
    public override int DefaultNodes => 8;
    protected override ReplicationPolicy Policy => new(Copies, TimingProfile.Drill, FailureDomainRule.Node, PartBytes);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 2 * Parts * PartBytes);
        StartAll(world);
        world.RunFor(5 * Second);
        var entry = world.CreateEntry(1, Parts, PartBytes, copies: 0);
        world.PublishEntry(0, world.Founder, entry);
        for (var slice = 0; slice < Parts; slice++)
            foreach (var node in world.Random.Pick(world.Nodes.Length, Copies).Select(number => world.Nodes[number]))
            {
                node.Disk.CommitSlice((entry.ModelId, slice), PartBytes, node.Now.UnixMs, node.DiskRandom);
                node.Handle(new CoreInput.SliceVerified(entry.ModelId, slice), EventKind.Verified);
                node.Transfers.ReportCapacity();
            }
        var missing = world.Nodes.Select(node => Parts - WholeCopies.CountHeld(node, entry)).Order().Take(Copies).Sum();
        figures["ms to whole copies"] = WholeCopies.WaitForWholeCopies(world, entry, Copies, 10 * Minute);
        AssertNoFetchActivity(world, 2 * Minute);
        figures["slices moved"] = world.Metrics.FetchedBytes / PartBytes;
        if (figures["slices moved"] > missing || world.Releases.Released.Unproven > 0)
            throw new ScenarioFailedException(
                $"{figures["slices moved"]} slices moved, {missing} were missing, {world.Releases.Released} released");
        int CountCopies() => world.Nodes.Sum(node => WholeCopies.CountHeld(node, entry));
        if (world.Releases.Released.Proven >= figures["slices moved"] / 2)
            throw new ScenarioFailedException($"{world.Releases.Released} released, though no space is needed");

        foreach (var node in world.Nodes)
        {
            node.Disk.QuotaBytes = node.Disk.UsedBytes;
            node.Transfers.ReportCapacity();
        }
        world.AddModel(world.Nodes.MaxBy(node => WholeCopies.CountHeld(node, entry))!.Number, 2, 2 * Parts, PartBytes);
        figures["ms to release the fragments"] = world.RunUntil("the fragments are released", 20 * Minute, Second,
            () => CountCopies() == Copies * Parts, world.DescribeCopies);
        WholeCopies.WaitForWholeCopies(world, entry, Copies, 0);
    }
}
