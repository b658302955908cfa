using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Fetch;

/// <summary>Slice 0 is stored, and slice 1, which includes all of the file "b", is unfinished.</summary>
public sealed class UnfinishedSliceCleanerTests : IAsyncDisposable
{
    private readonly ReplicaRig _rig = new();

    private long UsedBytes => _rig.Get<DonationLedger>().GetStatus(_rig.Donation.Id)!.UsedBytes;

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData(0, SliceState.Missing)]
    [InlineData(200_000, SliceState.Missing)]
    [InlineData(5_000_000, SliceState.Fetching)]
    public async Task SmallerSize_StopsAFetch_OnlyIfItNoLongerFits(long bytes, SliceState expected)
    {
        await _rig.HoldAsync(0);
        _rig.Queue.Start(_rig.Key.Model, 1);
        await _rig.WaitUntilAsync(() => _rig.Loaded[1] == SliceState.Fetching, "the fetch");

        await DonateAsync(bytes);

        Assert.Equal((SliceState.Held, expected), (_rig.Loaded[0], _rig.Loaded[1]));
        if (expected == SliceState.Missing) await _rig.WaitForStepAsync("core: failed 1");
    }

    [Fact]
    public async Task LeftoversOfAnEarlierRun_CountAsFree_AndGoBeforeAFinishedSlice()
    {
        await StartAsync(() => File.Delete(_rig.GetFilePath("d/c")));
        Assert.True(File.Exists(_rig.GetFilePath("b")));
        Assert.InRange(
            _rig.Get<ReplicaTable>().GetReclaimableBytes(_rig.Donation.Id), 2 * ScrubbedModel.Piece,
            3 * ScrubbedModel.Piece);
        var size = UsedBytes - ScrubbedModel.Piece;

        await DonateAsync(size);

        Assert.False(File.Exists(_rig.GetFilePath("b")));
        Assert.InRange(UsedBytes, 0, size);
        Assert.Empty(_rig.Get<IReplicaOperations>().Handovers);
        Assert.Equal(0, _rig.Get<ReplicaTable>().GetReclaimableBytes(_rig.Donation.Id));
    }

    [Fact]
    public async Task Drain_ErasesLeftovers()
    {
        await StartAsync(() => File.Delete(_rig.GetFilePath("d/c")));

        _rig.Store.Values.Drain.Save(new NodeDrainRequest(SinceMs: 1, DeadlineMs: null));

        await _rig.TickUntilAsync(() => !File.Exists(_rig.GetFilePath("b")), "the leftovers to go");
    }

    [Theory]
    [InlineData("a corrupt copy")]
    [InlineData("the remainder of a failed repair")]
    public async Task DataThatWasOnceComplete_IsKept(string data)
    {
        await StartAsync(() =>
        {
            if (data == "a corrupt copy") File.WriteAllText(_rig.GetFilePath("d/c"), new string('x', 100));
            else
            {
                File.Delete(_rig.GetFilePath("d/c"));
                _rig.Store.Models.Flags.SetPartial(_rig.Key, SliceSet.Create([1]));
            }
        });

        await DonateAsync(UsedBytes - ScrubbedModel.Piece);

        Assert.True(File.Exists(_rig.GetFilePath("b")));
    }

    [Fact]
    public async Task SliceThatWasCompletedSinceItsScan_IsAdopted()
    {
        await StartAsync(() => File.Move(_rig.GetFilePath("d/c"), _rig.At("c")));
        File.Move(_rig.At("c"), _rig.GetFilePath("d/c"));

        await DonateAsync(UsedBytes - ScrubbedModel.Piece);

        await _rig.TickUntilAsync("core: verified 1");
        _rig.AssertIntact();
    }

    private async Task StartAsync(Action damage)
    {
        await _rig.RecordAsync(0);
        damage();
        await _rig.ResumeAsync();
        await _rig.TickUntilAsync(() => _rig.Loaded.Folders[0].Scan.Scanned is not null, "the first scan");
        await _rig.TickAsync();
    }

    private async Task DonateAsync(long bytes) => Assert.True(
        (await _rig.Get<IReplicaOperations>().ChangeDonationAsync(bytes, _rig.Donation.Path, null)).Accepted);
}
