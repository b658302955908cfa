using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli;

/// <summary>Causes real problems and checks that <c>doctor</c> reports them until they are resolved.</summary>
public sealed class DoctorTests
{
    [Fact]
    public async Task Disk_FullReadOnlyOrUnmounted_IsReportedUntilFixed()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        using var volume = new TmpfsVolume(64 * ModelFolder.MiB);
        await swarm[1].AskAsync("donate", "50MB", volume.At("donation"));
        await swarm.DonateAsync(0, "50MB");
        await WaitForDoctorAsync(swarm, swarm[1], "no problems", code: 0);

        ModelFolder.Write(volume.Folder, "photos", 63 * ModelFolder.MiB, seed: 1);
        await WaitForDoctorAsync(swarm, swarm[1], "disk-full");
        File.Delete(volume.At("photos"));
        await WaitForDoctorAsync(swarm, swarm[1], "no problems", code: 0);

        volume.RemountReadOnly();
        await WaitForDoctorAsync(swarm, swarm[1], "disk-read-only");
        volume.Unmount();
        await WaitForDoctorAsync(swarm, swarm[1], "donation-away");
        volume.Mount();

        async Task<bool> IsCutOffAsync() => (await swarm[1].RunAsync("health")).Json.TryGetProperty("cut_off", out _);
        await swarm.UntilAsync(async () => !await IsCutOffAsync(), "health to be up to date");
        await swarm[0].KillAsync();
        await swarm.UntilAsync(IsCutOffAsync, "health to report that no peer is reachable");
        await swarm.UntilAsync(
            async () => (await swarm[1].AskAsync("peers")).GetProperty("peers").EnumerateArray()
                .Any(peer => peer.GetProperty("liveness").GetString() != "online"), "the only peer to go offline");
        await WaitForDoctorAsync(swarm, swarm[1], "nobody-online");
        await swarm[1].KillAsync();
        await WaitForDoctorAsync(swarm, swarm[1], "daemon-down");
    }

    [Fact]
    public async Task Clock_ThreeDaysAhead_IsReported_AndPeersAreKept()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 1);
        // The report rounds down, and the measured offset can be a millisecond short.
        var time = new SkewedTimeProvider { Ahead = TimeSpan.FromDays(3) + TimeSpan.FromMinutes(1) };
        await using var skewed = await InProcessDaemon.StartAsync(swarm.At("late"), time);
        await skewed.AskAsync("network", "join", await swarm.InviteAsync());
        await WaitForClockProblemAsync(swarm, skewed, isReported: true);
        await swarm.UntilAsync(
            async () => (await skewed.AskAsync("status")).GetProperty("nodes_online").GetInt32() == 3,
            $"the peers to be online\n{skewed.Log}");

        Assert.Contains("3 days ahead", (await skewed.RunAsync("doctor")).Output, StringComparison.Ordinal);

        time.Ahead = TimeSpan.Zero;
        await WaitForClockProblemAsync(swarm, skewed, isReported: false);
    }

    [Fact]
    public async Task Disk_Slow_IsReportedUntilFast()
    {
        using var work = new WorkFolder();
        var time = new SkewedTimeProvider();
        await using var node = await InProcessDaemon.StartAsync(work.At("state"), time);
        await node.AskAsync("network", "create", "test", "--pace", "drill", "--domains", "node");
        var folder = ModelFolder.Create(work.At("model"), seed: 1, shards: 1, 20 * ModelFolder.MiB);
        await node.AskAsync("add", folder, "--name", "org/model", "--licence", "MIT");

        node.Faults.OnRead = () => time.Advance(TimeSpan.FromMilliseconds(400));
        await node.AskAsync("verify");
        var diagnostic = (await node.RunAsync("doctor")).Json.GetProperty("troubles").EnumerateArray()
            .Single(t => t.GetProperty("name").GetString() == "disk-slow");
        Assert.Equal(folder, diagnostic.GetProperty("about").GetString());

        node.Faults.OnRead = null;
        await Eventually.True(
            async () =>
            {
                await node.AskAsync("verify");
                return !(await node.RunAsync("doctor")).Output.Contains("disk-slow", StringComparison.Ordinal);
            },
            TimeSpan.FromSeconds(90), () => "disk-slow is still reported");
    }

    private static Task WaitForClockProblemAsync(Swarm swarm, InProcessDaemon node, bool isReported) =>
        swarm.UntilAsync(
        async () => (await node.RunAsync("doctor")).Json.GetProperty("troubles").EnumerateArray()
            .Any(t => t.GetProperty("name").GetString() == "clock-wrong") == isReported,
        $"clock-wrong: {isReported}");

    private static Task WaitForDoctorAsync(Swarm swarm, DaemonProcess node, string name, int code = 11) =>
        swarm.UntilAsync(
        async () =>
        {
            var result = await node.RunAsync("doctor");
            return result.ExitCode == code && (code == 0 || result.Json.GetProperty("troubles").EnumerateArray()
                .Any(t => t.GetProperty("name").GetString() == name));
        },
        name);

    private sealed class SkewedTimeProvider : TimeProvider
    {
        private long _addedTicks;

        public TimeSpan Ahead { get; set; }

        /// <summary>Advances the timestamp, to simulate a slow operation without waiting.</summary>
        public void Advance(TimeSpan span) =>
            Interlocked.Add(ref _addedTicks, (long)(span.TotalSeconds * TimestampFrequency));

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _addedTicks);

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Ahead;
    }
}
