using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>A state folder on a FUSE file system without a page cache, as mergerfs pools often are.</summary>
public sealed class StoreOnPoolTests
{
    [NamespaceFact]
    public async Task Open_WithoutSharedMappings_NamesTheFileSystem_AndLosesNothing()
    {
        await using var disk = await UsbDisk.CreateAsync(16 * ModelFolder.MiB);
        await AssertRefusedAsync();
        ulong last;
        using (var store = NodeStore.Open(disk.Folder, TimeProvider.System)) last = store.Sequence.Next(5_000_000);

        await AssertRefusedAsync();

        using var again = NodeStore.Open(disk.Folder, TimeProvider.System);
        Assert.Null(again.LastRecovery);
        Assert.True(again.Sequence.Next(0) > last);

        async Task AssertRefusedAsync()
        {
            await disk.SetModeAsync("uncached");
            var error = Assert.Throws<NodeStoreException>(() => NodeStore.Open(disk.Folder, TimeProvider.System));
            Assert.Contains("(fuse.usb) refuses shared memory mappings", error.Message, StringComparison.Ordinal);
            await disk.SetModeAsync("go");
        }
    }
}
