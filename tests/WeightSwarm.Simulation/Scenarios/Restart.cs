using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Nodes are killed at random moments and restarted. No data may be lost and no record may be rolled back.
/// </summary>
internal sealed class Restart : Scenario
{
    private const int Kills = 12;

    public override string Name => "restart";
    public override string Description =>
        "a node is killed and restarted at random moments; records, slices and sequence survive";
    public override int DefaultNodes => 5;
    protected override ReplicationPolicy Policy => new(3, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB);

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 4096 * MiB);
        StartAll(world);
        world.RunFor(5 * Second);
        world.AddModel(0, 1, 16, 64 * MiB);
        for (var kill = 0; kill < Kills; kill++)
        {
            world.RunFor(world.Random.NextBelow(5 * Second));
            var number = (int)world.Random.NextBelow(world.Nodes.Length);
            KillAndRestart(world, number, world.Random.NextBelow(4 * Second), hostToo: world.Random.NextBelow(2) == 0);
        }
        figures["ms to target copies"] = WaitForCopies(world, 3, 2 * Minute);
        figures["ms to equal views"] = WaitForEqualViews(world, Minute);
        world.RunFor(10 * Second);
        AssertNoFetchActivity(world, Minute);
        foreach (var node in world.Live) AssertRecordsMatchDisk(world, node);
    }

    private static void KillAndRestart(SimWorld world, int number, long downMs, bool hostToo)
    {
        var node = world.Nodes[number];
        var kept = node.Disk.Records.ToList();
        var slices = node.Disk.Intact.Keys.ToList();
        world.Stop(number, hostToo);
        world.RunFor(downMs);
        var known = world.Live.Select(n => n.Number).Where(n => n != number).Take(2).ToArray();
        world.Start(number, known);
        var records = node.Core.Records.ToDictionary(r => r.Key);
        foreach (var old in kept)
            if (!records.TryGetValue(old.Key, out var record) ? !HasExpired(node, old) : record.Seq < old.Seq)
                throw new ScenarioFailedException($"after a restart n{number} has lost its {old.Kind} record");
        foreach (var (model, slice) in slices)
            if (!node.Core.Held.TryGetValue(model, out var held) || !held.Contains(slice))
                throw new ScenarioFailedException($"after a restart n{number} has forgotten slice {slice}");
    }

    private static bool HasExpired(SimNode node, Record record) =>
        record.IssuedMs + record.TtlMs <= node.Now.UnixMs;

    /// <summary>Checks that the node's holding matches its disk and that it has no unfulfilled claim.</summary>
    private static void AssertRecordsMatchDisk(SimWorld world, SimNode node)
    {
        foreach (var record in node.Core.Records.Where(r => r.Author == node.Id))
        {
            if (record.Kind == RecordKind.Claim && !RecordBodyCodec.ReadClaim(record).Cancelled)
            {
                var (model, slice) = (RecordBodyCodec.GetModel(record), RecordBodyCodec.GetSlice(record));
                if (!node.Disk.Has(model, slice))
                    throw new ScenarioFailedException($"n{node.Number} claims slice {slice} but does not fetch it");
            }
            if (record.Kind != RecordKind.Holding) continue;
            var advertised = SliceSet.FromBitmap(RecordBodyCodec.ReadHolding(record).Verified.Span, 1 << 16);
            if (advertised.Count != node.Disk.Intact.Count)
                throw new ScenarioFailedException(
                    $"n{node.Number} advertises {advertised.Count} slices but has {node.Disk.Intact.Count}");
        }
        if (world.Oracle.GetHighestSeq(node.Number, node.Id) == 0)
            throw new ScenarioFailedException("the node has published no record");
    }
}
