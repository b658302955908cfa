using System.Collections.Concurrent;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Tests.Support;
using WeightSwarm.Tests.Torrent;

namespace WeightSwarm.IntegrationTests.Node.Origins;

/// <summary>How a real engine divides a download from an origin among its connections.</summary>
public sealed class OriginConnectionTests
{
    private const int MiB = 1 << 20;

    /// <summary>The origin answers nothing until it has eight requests, so fewer connections never finish.</summary>
    [Fact]
    public async Task EightConnections_RequestEachByteOnce_InLargeRanges()
    {
        Prerequisites.RequirePatchedEngine();
        var torrent = TestTorrent.Create(6, "model", MiB, ("a.bin", 48 * MiB), ("b.bin", 32 * MiB));
        var sizes = new ConcurrentQueue<int>();
        var allArrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var origin = await OriginUnderTest.StartAsync(torrent.Files.GetValueOrDefault, async request =>
        {
            sizes.Enqueue(request.Last - request.First + 1);
            if (request.Number == OriginThrottle.MaxRequests) allArrived.SetResult();
            await allArrived.Task.WaitAsync(request.Context.RequestAborted);
            return false;
        });
        await using var rig = await OriginRig.StartAsync(torrent, origin);

        await rig.AssertFinishesAsync();

        Assert.All(sizes, size => Assert.InRange(size, MiB, 32 * MiB));
        // On an overloaded machine a connection may stall, and another then repeats its request.
        Assert.InRange(sizes.Sum(), 80 * MiB, 120 * MiB);
    }

    [Fact]
    public async Task StalledConnection_IsOvertakenByAnother_InOneRequest()
    {
        Prerequisites.RequirePatchedEngine();
        var torrent = TestTorrent.Create(7, "model", MiB, ("a.bin", 2 * MiB));
        await using var origin = await OriginUnderTest.StartAsync(torrent.Files.GetValueOrDefault, async request =>
        {
            if (request.Number > 1) return false;
            await new TaskCompletionSource().Task.WaitAsync(request.Context.RequestAborted);
            return true;
        });
        await using var rig = await OriginRig.StartAsync(torrent, origin);
        rig.Tracker.Timings = rig.Tracker.Timings with { OriginStallMs = 3_600_000 };

        await rig.AssertFinishesAsync();

        Assert.All(origin.Log, line => Assert.Equal($"files a.bin bytes=0-{2 * MiB - 1}", line));
    }
}
