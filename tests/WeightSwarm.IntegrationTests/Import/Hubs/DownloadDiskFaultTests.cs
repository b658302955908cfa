using System.Text.Json;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>The donated disk hangs or fills up while a model is downloaded from a hub.</summary>
public sealed class DownloadDiskFaultTests : IAsyncLifetime
{
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(1);

    private readonly WorkFolder _work = new();
    private readonly TaskCompletionSource _responds = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HubRepository _model = null!;
    private HubUnderTest _hub = null!;
    private InProcessDaemon _daemon = null!;

    private Disk Disk => Disk.Of(_work.At("donation"));

    private string DownloadFolder => _work.At("donation", "models", $"org--model@{_model.Commit}");

    private bool HasRequestedFiles => _hub.CountRequests("signed") > 0;

    public async ValueTask InitializeAsync()
    {
        _model = new("org/model", ModelFolder.Create(_work.At("hub"), seed: 1, shards: 2, ModelFolder.MiB));
        _hub = await HubUnderTest.StartAsync(_model);
        _daemon = await InProcessDaemon.StartAsync(_work.At("state"));
        await _daemon.AskAsync("network", "create", "test", "--copies", "1", "--pace", "drill");
        await _daemon.AskAsync("donate", "100MB", Disk.Folder);
    }

    public async ValueTask DisposeAsync()
    {
        _responds.TrySetResult();
        await _daemon.DisposeAsync();
        await _hub.DisposeAsync();
        _work.Dispose();
    }

    [Fact]
    public async Task HangDuringAWrite_MakesTheJobWait_AndThenResume()
    {
        HangOn(access => access == DiskAccess.Write && HasRequestedFiles);
        var command = AddAsync();

        var job = await WaitUntilBlockedAsync(command);
        Assert.Equal("downloading", job.GetProperty("phase").GetString());

        _responds.SetResult();
        await AssertAddedAsync(command);
    }

    [Fact]
    public async Task HangWhileTheJobIsCreated_MakesItWait_AndThenStart()
    {
        HangOn(access => access == DiskAccess.Write);
        var command = AddAsync();

        await WaitUntilBlockedAsync(command);
        Assert.False(HasRequestedFiles);

        _responds.SetResult();
        await AssertAddedAsync(command);
    }

    [Fact]
    public async Task FullDisk_MakesTheJobRetry_UntilThereIsSpace()
    {
        var failures = 0;
        Disk.BeforeAccess = access =>
        {
            if (access != DiskAccess.Write || !HasRequestedFiles) return;
            Interlocked.Increment(ref failures);
            throw new IOException("injected", Errno.NoSpace);
        };
        var command = AddAsync();

        // More than the files of one attempt.
        await UntilAsync(() => failures > _model.Paths.Count || command.IsCompleted, "a retry");
        Assert.Equal("downloading", Assert.Single(await ListJobsAsync()).GetProperty("phase").GetString());

        Disk.BeforeAccess = null;
        await AssertAddedAsync(command);
    }

    [Fact]
    public async Task HangWhileCancelling_DeletesTheFilesLater_EvenAfterARestart()
    {
        await CancelOnHungDiskAsync();
        await _daemon.DisposeAsync();
        Assert.True(Directory.Exists(DownloadFolder));

        _responds.SetResult();
        _daemon = await InProcessDaemon.StartAsync(_work.At("state"));

        await UntilAsync(() => !Directory.Exists(DownloadFolder), "the deletion");
    }

    [Fact]
    public async Task AddAfterAPostponedDeletion_Succeeds()
    {
        await CancelOnHungDiskAsync();
        _hub.Misbehave = _ => Task.FromResult(false);
        var command = AddAsync();
        await WaitUntilBlockedAsync(command);

        _responds.SetResult();
        await AssertAddedAsync(command);
    }

    /// <summary>Blocks the matching operations. The first one also reports the hang, as its timeout would.</summary>
    private void HangOn(Predicate<DiskAccess> matches) => Disk.BeforeAccess = access =>
    {
        if (_responds.Task.IsCompleted || !matches(access)) return;
        Disk.ReportHang(_responds.Task);
        _responds.Task.Wait();
        // An abandoned deletion would otherwise go on, and leave the daemon nothing to do.
        if (access == DiskAccess.Delete) throw new IOException("injected", Errno.InputOutput);
    };

    private async Task CancelOnHungDiskAsync()
    {
        _hub.Misbehave = HubFaults.Hold(_ => true, new TaskCompletionSource().Task);
        var command = AddAsync();
        await UntilAsync(() => HasRequestedFiles, "the download to start");
        HangOn(access => access == DiskAccess.Delete);

        await _daemon.AskAsync("jobs", "cancel", _model.Name);

        Assert.NotEqual(0, (await command).ExitCode);
        Assert.Empty(await ListJobsAsync());
    }

    private Task<RunResult> AddAsync() => _daemon.RunAsync("add", _model.Name, "--hub", _hub.Url);

    private async Task<List<JsonElement>> ListJobsAsync() =>
        [.. (await _daemon.AskAsync("jobs")).GetProperty("jobs").EnumerateArray()];

    /// <summary>Returns the job once it says that it waits for the disk.</summary>
    private async Task<JsonElement> WaitUntilBlockedAsync(Task<RunResult> command)
    {
        List<JsonElement> jobs = [];
        await Eventually.True(
            async () => command.IsCompleted || (jobs = await ListJobsAsync()).Exists(
                job => $"{job.GetProperty("reason")}".Contains("not responding", StringComparison.Ordinal)),
            _timeout, () => $"the job does not wait for its disk: {string.Join('\n', jobs)}\n{_daemon.Log}");
        if (command.IsCompleted) Assert.Fail($"the command has ended: {await command}");
        return jobs.Single();
    }

    private async Task AssertAddedAsync(Task<RunResult> command)
    {
        (await Eventually.Ends(command, _timeout, () => $"the model was not added\n{_daemon.Log}")).Succeeded();
        await _daemon.AskAsync("restore", _model.Name, _work.At("restored"));
        ModelFolder.AssertSame(_model.Folder, _work.At("restored"));
        Assert.False(Directory.Exists(DownloadFolder));
    }

    private Task UntilAsync(Func<bool> condition, string what) =>
        Eventually.True(condition, _timeout, () => $"timed out waiting for {what}\n{_daemon.Log}");
}
