using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Fetch;

/// <summary>Slice 0 is claimed and slice 1 prefetched, unless a test says otherwise.</summary>
public sealed class SlicePrefetcherTests : IAsyncLifetime
{
    private readonly ReplicaRig _rig = new();

    private Hash256 Model => _rig.Key.Model;

    private DonationStatus Status => _rig.Get<DonationLedger>().GetStatus(_rig.Donation.Id)!;

    public async ValueTask InitializeAsync() => await _rig.ResumeAsync();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Prefetch_ReservesSpace_HasALowerPriority_AndEndsInAHeldSlice()
    {
        await StartAsync();

        Assert.Equal(_rig.Content.Entry.GetSliceBytes(0) + _rig.Content.Entry.GetSliceBytes(1), Status.ReservedBytes);
        Assert.InRange(GetPriority(1), 1, GetPriority(0) - 1);

        await _rig.SeedAsync();
        await _rig.TickUntilAsync("core: verified 0");
        await _rig.TickUntilAsync("core: verified 1");
        _rig.AssertIntact();
    }

    [Fact]
    public async Task Prefetch_ThatIsClaimed_GetsTheFullPriority_AndOutlivesTheList()
    {
        await StartAsync();

        _rig.Queue.Start(Model, 1);
        Prefetch();
        await _rig.TickAsync();

        Assert.Equal(SliceState.Fetching, _rig.Loaded[1]);
        Assert.Equal(GetPriority(0), GetPriority(1));
    }

    [Fact]
    public async Task Prefetch_ThatLeavesTheList_FreesItsSpace_AndIsNoFailure()
    {
        await StartAsync();

        Prefetch();
        await _rig.TickUntilAsync(() => Status.ReservedBytes == _rig.Content.Entry.GetSliceBytes(0), "freed space");

        Assert.Equal((SliceState.Missing, 0), (_rig.Loaded[1], GetPriority(1)));
        Assert.DoesNotContain("core: failed 1", await _rig.GetStepsAsync());
    }

    [Fact]
    public async Task Prefetch_WithoutSpace_DoesNotStart()
    {
        await StartAsync(prefetches: false);
        using var taken = TakeAllSpace();

        Prefetch(1);
        await _rig.TickAsync();

        Assert.Equal(SliceState.Missing, _rig.Loaded[1]);
    }

    [Fact]
    public async Task Claim_WithoutSpace_TakesThatOfAPrefetch()
    {
        await StartAsync(claimed: 1);
        _rig.Queue.Stop(Model, 1);
        await _rig.TickUntilAsync(() => Status.ReservedBytes == _rig.Content.Entry.GetSliceBytes(0), "freed space");
        using var taken = TakeAllSpace();

        _rig.Queue.Start(Model, 1);
        await _rig.TickUntilAsync(() => _rig.Loaded[1] == SliceState.Fetching, "the claimed fetch");

        Assert.Equal(SliceState.Missing, _rig.Loaded[0]);
    }

    // The list arrives before the model is loaded, as it does for every new model.
    private async Task StartAsync(int claimed = 0, bool prefetches = true)
    {
        _rig.AddPeer();
        _rig.Queue.Start(Model, claimed);
        if (prefetches) Prefetch(1 - claimed);
        await _rig.TickUntilAsync(
            () => _rig.Get<IReadOnlyReplicaTable>().Find(Model)?.Fetching.Count == (prefetches ? 2 : 1), "the fetches");
        await _rig.TickAsync();
    }

    private void Prefetch(params int[] slices) =>
        _rig.Queue.Prefetch(new CoreOutput.PrefetchRequest(Model, SliceSet.Create(slices)));

    private int GetPriority(int slice) => _rig.Loaded.Slices[slice].EnginePriority;

    private SpaceReservation TakeAllSpace() =>
        _rig.Get<DonationLedger>().TryReserve(_rig.Donation.Id, Status.AvailableBytes)!;
}
