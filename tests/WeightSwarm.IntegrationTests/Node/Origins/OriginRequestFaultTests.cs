using System.Diagnostics;
using System.Net;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Tests.Torrent;
using WeightSwarm.Torrent;

namespace WeightSwarm.IntegrationTests.Node.Origins;

/// <summary>A real engine downloads through the shim however the origin misbehaves.</summary>
public sealed class OriginRequestFaultTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("none")]
    [InlineData("no-ranges")]
    [InlineData("redirects")]
    [InlineData("expires")]
    [InlineData("expires-in-the-middle")]
    [InlineData("forbidden")]
    [InlineData("busy")]
    [InlineData("error-500")]
    [InlineData("error-502")]
    [InlineData("error-503")]
    [InlineData("hangs-up")]
    [InlineData("silent")]
    [InlineData("stalls")]
    [InlineData("truncates")]
    [InlineData("wrong-range")]
    [InlineData("wrong-length")]
    [InlineData("page")]
    [InlineData("gzip")]
    [InlineData("redirect-loop")]
    [InlineData("redirect-to-private")]
    [InlineData("redirect-to-file")]
    public async Task MisbehavingOrigin_DownloadCompletes(string misbehaviour)
    {
        await using var rig = await OriginRig.StartAsync(Misbehaviours.FromName(misbehaviour));
        if (misbehaviour is "silent" or "stalls") rig.Tracker.Timings = TimingProfile.Drill;
        await rig.AssertFinishesAsync();
        Assert.Empty(rig.Probe.Events.OfType<PieceHashFailed>());
    }

    [Theory]
    [InlineData("caps")]
    [InlineData("hangs-up-after-a-part")]
    public async Task Origin_ReturningPartialRanges_IsUsedWithoutPenalty(string misbehaviour)
    {
        await using var rig = await OriginRig.StartAsync(Misbehaviours.FromName(misbehaviour));
        await rig.AssertFinishesAsync(() =>
        {
            Assert.Empty(rig.Tracker.Warnings);
            Assert.StartsWith("available", rig.Tracker.Describe(rig.Content.Entry), StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Origin_WithWrongBytes_IsDistrusted_AndAPeerCompletesTheModel()
    {
        const string file = "weights-1.bin";
        const int at = 700_000;
        await using var rig = await OriginRig.StartAsync(Misbehaviours.WrongBytes(file, at));
        await rig.WaitUntilAsync(
            () => !rig.Tracker.IsUsable(rig.Content.Entry), "distrust");
        var bad = rig.Content.Metainfo.Files.Single(f => f.Path == file).FirstPiece + at / rig.Torrent.PieceLength;
        Assert.Contains("failed its hash check", Assert.Single(rig.Tracker.Warnings).Text, StringComparison.Ordinal);
        Assert.DoesNotContain(bad, rig.Probe.Verified(rig.Torrent.Key));
        var requestsBefore = rig.Origin.Log.Count;

        await using var seeder = await StartSeederAsync(rig);
        await rig.Probe.Engine.ConnectPeerAsync(
            rig.Torrent.Key, new IPEndPoint(IPAddress.Loopback, seeder.Engine.ListenPort), default);
        await rig.AssertFinishesAsync();

        Assert.False(rig.Tracker.IsUsable(rig.Content.Entry));
        Assert.InRange(rig.Origin.Log.Count, requestsBefore, requestsBefore + 8);
    }

    [Theory]
    [InlineData("one")]
    [InlineData("in a folder.bin")]
    [InlineData("in/two/folders.bin")]
    public async Task SingleFileTorrent_IsFetchedFromOrigin(string path)
    {
        var torrent = TestTorrent.Create(3, "one", 64 << 10, (path, 8 << 16));
        await using var origin = await OriginUnderTest.StartAsync(path => torrent.Files.GetValueOrDefault(path));
        await using var rig = await OriginRig.StartAsync(torrent, origin);
        await rig.AssertFinishesAsync();
    }

    [Fact]
    public async Task EngineRateLimit_AppliesToOrigin()
    {
        const int limit = 1_000_000;
        var torrent = TestTorrent.Create(4, "model", 64 << 10, ("w.bin", 96 << 16));
        await using var origin = await OriginUnderTest.StartAsync(path => torrent.Files.GetValueOrDefault(path));
        // The engine saves up unused quota, and reports pieces some time after it receives them, so a shorter
        // interval can exceed the limit. The average over the engine's lifetime cannot, however busy the machine is.
        var started = Stopwatch.GetTimestamp();
        await using var rig = await OriginRig.StartAsync(torrent, origin);
        await rig.Probe.Engine.SetLimitsAsync(0, limit, default);

        await rig.AssertFinishesAsync();

        var rate = torrent.Pieces * (64L << 10) / Stopwatch.GetElapsedTime(started).TotalSeconds;
        output.WriteLine($"{rate / limit:P1} of the limit");
        Assert.InRange(rate, 0, limit);
    }

    private static async Task<EngineProbe> StartSeederAsync(OriginRig rig)
    {
        var seeder = new EngineProbe(await OriginRig.CreateEngineAsync());
        var folder = Path.Combine(rig.Folder, "..", "seeder");
        rig.Torrent.WriteTo(folder);
        await seeder.AddAndCheckAsync(new TorrentSpec
        {
            Metainfo = rig.Torrent.Metainfo,
            SaveFolder = Path.GetFullPath(folder),
        });
        return seeder;
    }
}
