using WeightSwarm.IntegrationTests.Daemon.Faults;
using WeightSwarm.IntegrationTests.Daemon.Support;
using WeightSwarm.IntegrationTests.Donations;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Daemon;

/// <summary>Causes real problems and checks that <c>doctor</c> reports them until they are resolved.</summary>
public sealed class DoctorTests
{
    [Fact]
    public async Task Disk_ThatIsFull_ReadOnlyOrAway_IsNamed_UntilItIsNot()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        using var volume = new TmpfsVolume(64 * ModelFolder.MiB);
        await swarm[1].AskAsync("donate", "50MB", volume.At("donation"));
        await swarm.DonateAsync(0, "50MB");
        await SeesAsync(swarm, swarm[1], "no problems", code: 0);

        ModelFolder.Write(volume.Folder, "photos", 63 * ModelFolder.MiB, seed: 1);
        await SeesAsync(swarm, swarm[1], "disk-full");
        File.Delete(volume.At("photos"));
        await SeesAsync(swarm, swarm[1], "no problems", code: 0);

        volume.RemountReadOnly();
        await SeesAsync(swarm, swarm[1], "disk-read-only");
        volume.Unmount();
        await SeesAsync(swarm, swarm[1], "donation-away");
        volume.Mount();

        async Task<bool> IsCutOffAsync() => (await swarm[1].RunAsync("health")).Json.TryGetProperty("cut_off", out _);
        await swarm.UntilAsync(async () => !await IsCutOffAsync(), "health to be up to date");
        await swarm[0].KillAsync();
        await swarm.UntilAsync(IsCutOffAsync, "health to report that no peer is reachable");
        await swarm.UntilAsync(
            async () => (await swarm[1].AskAsync("peers")).GetProperty("peers").EnumerateArray()
                .Any(peer => peer.GetProperty("liveness").GetString() != "online"), "the only peer to go offline");
        await SeesAsync(swarm, swarm[1], "no-spare-node");
        await swarm[1].KillAsync();
        await SeesAsync(swarm, swarm[1], "daemon-down");
    }

    [Fact]
    public async Task Clock_ThreeDaysAhead_IsNamed_AndNobodyIsForgotten()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 1);
        var time = new WrongTime { Ahead = TimeSpan.FromDays(3) };
        await using var late = await InProcessDaemon.StartAsync(swarm.At("late"), time);
        await late.AskAsync("network", "join", await swarm.InviteAsync());
        await UntilNamedAsync(swarm, late, isNamed: true);
        await swarm.UntilAsync(
            async () => (await late.AskAsync("status")).GetProperty("nodes_online").GetInt32() == 3,
            $"the peers to be online\n{late.Log}");

        Assert.Contains("3 days ahead", (await late.RunAsync("doctor")).Output, StringComparison.Ordinal);

        time.Ahead = TimeSpan.Zero;
        await UntilNamedAsync(swarm, late, isNamed: false);
    }

    [Fact]
    public async Task Disk_ThatIsSlow_IsNamed_UntilItIsFast()
    {
        using var work = new WorkFolder();
        var time = new WrongTime();
        await using var node = await InProcessDaemon.StartAsync(work.At("state"), time);
        await node.AskAsync("network", "create", "test", "--pace", "drill", "--domains", "node");
        var folder = ModelFolder.Make(work.At("model"), seed: 1, shards: 1, 20 * ModelFolder.MiB);
        await node.AskAsync("add", folder, "--name", "org/model", "--licence", "MIT");

        node.Faults.Reading = () => time.Take(TimeSpan.FromMilliseconds(400));
        await node.AskAsync("verify");
        var diagnostic = (await node.RunAsync("doctor")).Json.GetProperty("troubles").EnumerateArray()
            .Single(t => t.GetProperty("name").GetString() == "disk-slow");
        Assert.Equal(folder, diagnostic.GetProperty("about").GetString());

        node.Faults.Reading = null;
        await Eventually.True(
            async () =>
            {
                await node.AskAsync("verify");
                return !(await node.RunAsync("doctor")).Output.Contains("disk-slow", StringComparison.Ordinal);
            },
            TimeSpan.FromSeconds(90), () => "disk-slow is still reported");
    }

    private static Task UntilNamedAsync(Swarm swarm, InProcessDaemon node, bool isNamed) => swarm.UntilAsync(
        async () => (await node.RunAsync("doctor")).Json.GetProperty("troubles").EnumerateArray()
            .Any(t => t.GetProperty("name").GetString() == "clock-wrong") == isNamed,
        $"clock-wrong: {isNamed}");

    private static Task SeesAsync(Swarm swarm, DaemonProcess node, string name, int code = 11) => swarm.UntilAsync(
        async () =>
        {
            var result = await node.RunAsync("doctor");
            return result.ExitCode == code && (code == 0 || result.Json.GetProperty("troubles").EnumerateArray()
                .Any(t => t.GetProperty("name").GetString() == name));
        },
        name);

    private sealed class WrongTime : TimeProvider
    {
        private long _taken;

        public TimeSpan Ahead { get; set; }

        /// <summary>Advances the timestamp, to simulate a slow operation without waiting.</summary>
        public void Take(TimeSpan span) =>
            Interlocked.Add(ref _taken, (long)(span.TotalSeconds * TimestampFrequency));

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _taken);

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Ahead;
    }
}
