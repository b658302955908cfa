using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

public sealed class SliceFlusherTests
{
    [Fact]
    public async Task WriteBack_StartsAfterEachBatch_AndLeavesErrorsToTheFlush()
    {
        await using var rig = new ReplicaRig();
        await rig.HoldAsync(0);
        rig.Queue.Start(rig.Key.Model, 1);
        await rig.WaitUntilAsync(() => rig.Loaded.Fetching.Contains(1), "the fetch to start");

        // So little of this model is missing that its batches have the smallest size.
        int[] writes = [await CountWritesAsync(15), await CountWritesAsync(1), await CountWritesAsync(15)];

        Assert.Equal([false, true, false], writes.Select(count => count > 0));
        Assert.True(rig.Loaded.Fetching.Contains(1));

        Task<int> CountWritesAsync(long mebibytes) => rig.Queue.InvokeAsync(async _ =>
        {
            var (disk, count) = (rig.Loaded.GetFolder(1).Disk, 0);
            disk.BeforeAccess = access =>
            {
                if (access != DiskAccess.Write) return;
                count++;
                throw new IOException("injected");
            };
            SliceFlusher.StartWriteBack(rig.Loaded, mebibytes << 20);
            await rig.Loaded.WriteBack.Job;
            disk.BeforeAccess = null;
            return count;
        });
    }

    [Theory]
    [InlineData(700_000, 256)]
    [InlineData(100, 100)]
    [InlineData(0, 16)]
    public void Batch_ShrinksOnlyNearTheEnd(long missingMebibytes, long batchMebibytes) =>
        Assert.Equal(batchMebibytes << 20, SliceFlusher.GetBatchBytes(missingMebibytes << 20));
}
