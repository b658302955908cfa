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
    public async Task EightConnections_RequestSeparateLargeRanges()
    {
        Prerequisites.RequirePatchedEngine();
        var torrent = TestTorrent.Create(6, "model", MiB, ("a.bin", 48 * MiB), ("b.bin", 32 * MiB));
        var ranges = new ConcurrentQueue<(string Path, int First, int Bytes)>();
        var allArrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var origin = await OriginUnderTest.StartAsync(torrent.Files.GetValueOrDefault, async request =>
        {
            ranges.Enqueue((request.Path, request.First, request.Last - request.First + 1));
            if (request.Number == OriginThrottle.MaxRequests) allArrived.SetResult();
            await allArrived.Task.WaitAsync(request.Context.RequestAborted);
            return false;
        });
        await using var rig = await OriginRig.StartAsync(torrent, origin);

        await rig.AssertFinishesAsync();

        // Later ranges depend on the order of the answers, and repeat any that stall on a busy machine.
        var first = ranges.Take(OriginThrottle.MaxRequests).ToList();
        Assert.Distinct(first);
        Assert.All(first, range => Assert.Equal((0, 8 * MiB), (range.First % (8 * MiB), range.Bytes)));
        Assert.InRange(ranges.Count, first.Count, torrent.Pieces);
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

        Assert.Equal(Enumerable.Repeat($"files a.bin 0-{2 * MiB - 1}", 2), origin.Log.Take(2));
    }
}
