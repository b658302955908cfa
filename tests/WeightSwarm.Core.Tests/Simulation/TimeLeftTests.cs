using System.Net;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Tests.Simulation;

public sealed class TimeLeftTests
{
    private const long GiB = 1 << 30, Minute = 60_000;

    [Theory]
    [InlineData(2, 2_500_000, false)]
    [InlineData(2, 2_500_000, true)]
    [InlineData(3, 2_500_000, false)]
    [InlineData(2, 20_000_000, false)]
    public void NodeThatAddedAModel_PredictsWhenItIsSafe(int nodes, long bytesPerSecond, bool restarts)
    {
        using var world = new SimWorld(1, nodes, ReplicationPolicy.Default with { Copies = nodes }, trace: null)
        {
            PieceBytes = 16 << 20,
            FetchStepMs = 5_000,
            FetchTimeoutMs = long.MaxValue,
            UpBytesPerSecond = bytesPerSecond,
        };
        foreach (var node in world.Nodes)
        {
            node.Disk.QuotaBytes = node.Number > 0 ? 99 * GiB : 0;
            world.Net.SetAddress(node.Number, new IPAddress([80, (byte)(node.Number + 1), 0, 1]));
        }
        world.Start(0);
        world.PublishCharter(0);
        for (var node = 1; node < nodes; node++) world.Start(node, 0);
        world.RunFor(10 * Minute);
        var entry = world.AddModel(0, 0, slices: 40, GiB);
        world.RunUntil(
            "a third is copied", 3000 * Minute, 5_000, () => world.Metrics.TransferredBytes > (nodes - 1) * 14 * GiB);
        if (restarts)
        {
            world.Stop(0, hostToo: false);
            world.Start(0, 1);
            world.RunFor(15 * Minute);
        }

        var (view, startMs) = (world.Nodes[0].Core.View!, world.NowMs);
        var estimate = new NextReplicaTimeEstimator(view, world.Nodes[0].Now).Estimate(view.Models[0])!;
        world.RunUntil("a second copy exists", 6000 * Minute, Minute, () => world.GetMinCopies() >= 2);
        var nextMs = world.NowMs - startMs;
        world.RunUntil("the model is safe", 6000 * Minute, Minute, () => world.GetMinCopies() == nodes);

        var tookMs = world.NowMs - startMs;
        Assert.Equal((true, entry.Bytes), (estimate.IsRunning, estimate.Bytes));
        Assert.InRange(estimate.BytesDone, 12 * GiB, (nodes - 1) * 17 * GiB);
        Assert.InRange(estimate.EndsInMs ?? 0, nextMs * 3 / 4, nextMs * 4 / 3);
        // Two donors speed up when they start to copy from each other.
        Assert.InRange(estimate.TargetInMs ?? 0, tookMs * 3 / 4, tookMs * 2);
    }
}
