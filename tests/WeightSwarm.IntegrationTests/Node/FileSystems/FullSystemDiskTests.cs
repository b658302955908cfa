using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Node.Notifications;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>Another program fills the disk with the state folder, while the disks with the models are fine.</summary>
public sealed class FullSystemDiskTests : IDisposable
{
    private readonly TmpfsVolume _disk = new(150 * ModelFolder.MiB);

    public void Dispose() => _disk.Dispose();

    [Fact]
    public async Task Node_Serves_RefusesChanges_AlertsOnce_AndResumes()
    {
        await using var chat = await WebhookSink.StartAsync();
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2);
        await using var node = await DaemonProcess.StartAsync(_disk.At("state"));
        await swarm[0].InviteAsync(node);
        await node.AskAsync("donate", "50MB", swarm.At("donation"));
        await node.AskAsync("notify", "add", chat.Address);
        var first = ModelFolder.Create(swarm.At("first"), seed: 1, shards: 1, shardBytes: ModelFolder.MiB);
        await swarm.AddAsync(0, first, "org/first");
        await swarm.WaitForCopiesAsync(swarm[0], "org/first", 2);
        await swarm[0].AskAsync("unshare", "org/first", "--now", "--yes");
        var held = await Swarm.CountSlicesAsync(node);

        _disk.Fill();
        (await node.RunAsync("unshare", "org/first", "--now", "--yes"))
            .Failed(8, "no-space", "nothing was changed", node.State, "is full");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("second"), 2, 1, ModelFolder.MiB), "org/second");
        await swarm.WaitForCopyCountAsync(node, "org/second", 1);
        await swarm.UntilAsync(() => Task.FromResult(chat.ReportedProblems.Contains("disk-full")), "the alert");
        await swarm[0].AssertRestoresAsync("org/first", first);
        Assert.Equal(held, await Swarm.CountSlicesAsync(node));

        _disk.Unfill();
        await swarm.WaitUntilHeldAsync(node, "org/second");
        await swarm.UntilAsync(() => Task.FromResult(chat.ReportedProblems.Contains("-disk-full")), "the all-clear");
        Assert.Single(chat.ReportedProblems, "disk-full");

        // A clean stop deletes SQLite's working files, and the other program takes their space.
        await node.StopAsync();
        _disk.Fill();
        await node.RestartAsync();
        await swarm[0].AssertRestoresAsync("org/first", first);
        Assert.DoesNotContain("damaged", node.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task HubDownload_Waits_AndThenFinishes()
    {
        using var work = new WorkFolder();
        var model = new HubRepository("org/model", ModelFolder.Create(work.At("hub"), 1, 2, ModelFolder.MiB));
        await using var hub = await HubUnderTest.StartAsync(model);
        await using var node = await DaemonProcess.StartAsync(_disk.At("state"));
        await node.AskAsync("network", "create", "test", "--copies", "1", "--pace", "drill");
        await node.AskAsync("donate", "100MB", work.At("donation"));
        var (responds, timeout) = (new TaskCompletionSource(), TimeSpan.FromMinutes(2));
        hub.Misbehave = HubFaults.Hold(_ => true, responds.Task);
        var command = node.RunAsync("add", model.Name, "--hub", hub.Url);
        await Eventually.True(() => hub.CountRequests("signed") > 0, timeout, () => node.LogTail);

        _disk.Fill();
        await Eventually.True(
            async () => $"{await node.AskAsync("jobs")}".Contains("paused while the disk", StringComparison.Ordinal),
            timeout, () => node.LogTail);
        responds.SetResult();
        _disk.Unfill();

        (await command).Succeeded();
        await node.AssertRestoresAsync(model.Name, model.Folder);
    }

    [Fact]
    public async Task FirstStart_NamesTheDisk_AndSucceedsOnceThereIsSpace()
    {
        _disk.Fill();
        (await DaemonProcess.RunToEndAsync(_disk.At("state"))).Failed(1, "store", _disk.At("state"), "is full");

        _disk.Unfill();
        await using var node = await DaemonProcess.StartAsync(_disk.At("state"));
        await node.AskAsync("network", "create", "test");
    }
}
