using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Tests.Simulation;

/// <summary>
/// Timed challenges among four holders, with drill timings: first all are honest, then one fetches the data on demand,
/// then one has corrupt data.
/// </summary>
public sealed class TimedHashTests
{
    private const long MiB = 1 << 20;

    [Fact]
    public void HonestHoldersAreInTime_OutsourcersAreSlow_AndCorruptionFailsTheLeafAudit()
    {
        using var world =
            new SimWorld(1, 4, new ReplicationPolicy(4, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB), null);
        foreach (var node in world.Nodes) node.Disk.QuotaBytes = 4096 * MiB;
        world.Start(0);
        world.PublishCharter(0);
        for (var node = 1; node < 4; node++) world.Start(node, 0);
        world.RunFor(5_000);
        var entry = world.AddModel(0, 1, 4, 64 * MiB);
        world.RunUntil("every node to hold it", 120_000, world.TickMs,
            () => world.Nodes.All(n => n.Disk.Intact.Count == 4 || n.Number == 0));
        world.RunFor(2 * TimingProfile.Drill.TimedChallengeMs);
        // 12 pairs, 4 slices, 2 periods.
        Assert.InRange(world.Audits.TimedOutcomes.GetValueOrDefault(TimedAuditOutcome.InTime), 80, 110);
        Assert.Equal([TimedAuditOutcome.InTime], world.Audits.TimedOutcomes.Keys);

        world.Audits.Outsourcers.Add(2);
        world.RunFor(TimingProfile.Drill.TimedChallengeMs + 5_000);
        var slow = world.Nodes[0].Core.TimedHashes.Copies.Where(c => c.Value.WasSlow).ToList();
        Assert.Equal(4, slow.Count);
        Assert.All(slow, copy => Assert.Equal(2, world.GetNode(copy.Key.Holder).Number));
        Assert.All(world.Nodes, node => Assert.Empty(node.Core.Audits.Failed));

        world.Nodes[3].Disk.Intact.Remove((entry.ModelId, 1));
        world.Nodes[3].Faults.AddUndetected(entry.ModelId, 1);
        world.RunFor(TimingProfile.Drill.TimedChallengeMs);
        var failed = world.Nodes.SelectMany(node => node.Core.Audits.Failed.Keys).Distinct().ToList();
        Assert.Equal((3, 1), failed.Select(c => (world.GetNode(c.Holder).Number, c.Slice)).Distinct().Single());
    }
}
