using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

/// <summary>After every work item, the planner and the torrent engine agree with the states of the slices.</summary>
public sealed class ReplicaSynchroniserTests : IAsyncDisposable
{
    private readonly ReplicaRig _rig = new();

    private Hash256 Model => _rig.Key.Model;

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Release_ThatThePlannerKnowsOf_IsNotReportedBack()
    {
        await _rig.HoldAsync(0, 1);
        var before = await SettleAsync();

        _rig.Release(1);

        Assert.Equal(before, await SettleAsync());
        Assert.True(_rig.GetSliceState(1).Trash);
    }

    [Fact]
    public async Task Release_ThatIsDiscarded_IsAdvertisedAgain()
    {
        await _rig.HoldAsync(0, 1);

        await RunOnLoopAsync(stopping =>
        {
            _rig.Release(1);
            return _rig.Get<ReplicaReporter>().DiscardRequestsAsync(Model, stopping);
        });

        Assert.Equal("core: verified 1", (await SettleAsync())[^1]);
        Assert.True(_rig.GetSliceState(1).Held);
    }

    /// <summary>Importing a download reloads a model without discarding the planner's requests.</summary>
    [Fact]
    public async Task Release_ThatAReloadOvertakes_IsWithdrawnAgain()
    {
        await _rig.HoldAsync(0, 1);

        await RunOnLoopAsync(async stopping =>
        {
            _rig.Release(1);
            await _rig.Get<ModelTorrentManager>().UnloadAsync(Model, stopping);
            await _rig.Get<DonatedReplicaLoader>().LoadAsync(_rig.Content, stopping);
        });

        Assert.Equal(["core: held [0 1]", "core: lost 1", "core: trash [1]"], (await SettleAsync()).TakeLast(3));
    }

    [Fact]
    public async Task Fetch_ThatAReloadEnds_FailsOnce_AndFreesItsSpace()
    {
        await _rig.HoldAsync(0);
        _rig.Queue.Start(Model, 1);

        await RunOnLoopAsync(stopping => _rig.Get<DonatedReplicaLoader>().ReloadAsync(Model, stopping));
        await _rig.TickAsync();

        var steps = await SettleAsync();
        Assert.Single(steps, "core: failed 1");
        Assert.DoesNotContain("core: lost 0", steps);
        Assert.Equal(0, _rig.Get<DonationLedger>().GetStatus(_rig.Donation.Id)!.ReservedBytes);
    }

    [Fact]
    public async Task Fetch_WhoseFlushFails_IsNeitherRecordedNorAdvertised()
    {
        await _rig.HoldAsync(0);
        await _rig.SeedAsync();
        _rig.OnEngineCall = call =>
        {
            if (call == "Flush") throw new TorrentEngineException("the write failed");
        };

        _rig.Queue.Start(Model, 1);
        await _rig.WaitForStepAsync("core: failed 1");

        Assert.DoesNotContain("core: verified 1", await SettleAsync());
        Assert.Equal([0], _rig.Store.Models.Find(_rig.Key)!.Verified.Slices);
    }

    /// <summary>The engine still counts the pieces as present, and would never request them again.</summary>
    [Fact]
    public async Task Fetch_WhoseDataIsAllLostInAFailedFlush_IsDownloadedAgain()
    {
        await _rig.HoldAsync(0);
        await _rig.SeedAsync();
        _rig.OnEngineCall = call =>
        {
            if (call != "Flush") return;
            SliceEraser.Erase(
                _rig.Content, _rig.Loaded.Folders[0].Files, _rig.Key.Folder, SliceSet.Create([1]), _rig.Loaded.Held);
        };
        _rig.Queue.Start(Model, 1);
        await _rig.WaitForStepAsync("core: failed 1");
        _rig.OnEngineCall = _ => { };
        _rig.Get<DonationLedger>().OnWriteSucceeded(_rig.Donation.Id);

        _rig.Queue.Start(Model, 1);

        await _rig.WaitForStepAsync("core: verified 1");
        _rig.AssertIntact();
    }

    [Fact]
    public async Task Fetch_ThatANetworkSwitchEnds_FailsInTheOldNetwork()
    {
        await _rig.HoldAsync(0);
        _rig.Queue.Start(Model, 1);

        await _rig.Queue.ReplaceNetworkAsync(async () => Assert.Contains("core: failed 1", await _rig.GetStepsAsync()));

        Assert.Single(await SettleAsync(), "core: failed 1");
    }

    [Fact]
    public async Task Rollback_FoundAtStartup_WithdrawsSlicesBeforeAnyModelIsLoaded()
    {
        await _rig.RecordAsync(0, 1);
        var marker = DonationMarkerFile.Read(_rig.Donation.Path)!;
        (marker with { Generation = marker.Generation + 9 }).Write(_rig.Donation.Path);

        await _rig.ResumeAsync();
        await SettleAsync();

        _rig.AssertOrder("core: lost 0", "core: lost 1", "engine: Add");
    }

    [Fact]
    public async Task UnpluggedDisk_ThatReturns_LosesNothing()
    {
        await _rig.HoldAsync(0, 1);
        Directory.Move(_rig.Donation.Path, _rig.At("drawer"));
        await _rig.TickUntilAsync(() => !_rig.GetSliceState(0).Held, "the disk to be missed");
        _rig.Release(1);
        await SettleAsync();

        Directory.Move(_rig.At("drawer"), _rig.Donation.Path);
        await _rig.TickUntilAsync(() => _rig.GetSliceState(1).Held, "the disk to be served again");

        var reports = (await SettleAsync()).Where(step => step.StartsWith("core", StringComparison.Ordinal));
        Assert.Equal(["core: held [0 1]", "core: trash []"], reports.Distinct());
    }

    private Task<bool> RunOnLoopAsync(Func<CancellationToken, Task> run) => _rig.Queue.InvokeAsync(async stopping =>
    {
        await run(stopping);
        return true;
    });

    /// <summary>Waits for the queued work, and returns the steps so far.</summary>
    private async Task<IReadOnlyList<string>> SettleAsync()
    {
        Assert.Equal(0, await _rig.Queue.InvokeAsync(_ => Task.FromResult(_rig.Get<ReplicaTable>().Dirty.Count)));
        return await _rig.GetStepsAsync();
    }
}
