using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>Donations on a typical consumer USB disk, whose file system has no sparse files.</summary>
public sealed class DonationOnUsbDiskTests : IAsyncLifetime
{
    private const int ModelMiB = 24, QuotaMB = 9;
    private const string Model = "org/model";

    private UsbDisk _disk = null!;

    public async ValueTask InitializeAsync() => _disk = await UsbDisk.CreateAsync(64 * ModelFolder.MiB);

    public async ValueTask DisposeAsync() => await _disk.DisposeAsync();

    /// <summary>The disk's block size is 256 times the fragment size in which it reports its capacity.</summary>
    [Fact]
    public void Volume_WithBlocksLargerThanFragments_ReportsCorrectSize()
    {
        var volume = new LinuxVolumeInspector().GetVolume(_disk.Folder)!;
        Assert.Equal(64 * ModelFolder.MiB, volume.TotalBytes);
        Assert.InRange(volume.FreeBytes, 63 * ModelFolder.MiB, 64 * ModelFolder.MiB);
    }

    /// <summary>
    /// A few slices of a large file use only their own size, are served, and survive unplugging the disk.
    /// </summary>
    [Fact]
    public async Task SlicesOfALargeFile_TakeNoMoreThanTheirSize_AndAreServed()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        var folder = swarm.At("model");
        ModelFolder.Write(folder, "model.bin", ModelMiB * ModelFolder.MiB, seed: 1);
        ModelFolder.Write(folder, "config.json", 700, seed: 2);
        await swarm.AddAsync(0, folder, Model);
        await swarm.FetchFragmentAsync(1, $"{QuotaMB}MB", Model, QuotaMB - 3, _disk.At("donation"));
        await AssertWithinQuotaAsync(swarm[1]);

        // After replugging, the disk's contents are enough to serve those slices again.
        await swarm[0].SignalAsync("STOP");
        var held = await Swarm.CountSlicesAsync(swarm[1]);
        await swarm[1].KillAsync();
        await _disk.UnplugAsync();
        await _disk.PlugInAsync();
        await swarm[1].RestartAsync();
        await swarm.UntilAsync(
            // Slices that were still being flushed are found on the disk too.
            async () => await Swarm.CountSlicesAsync(swarm[1]) >= held, "the disk to be served again", Model);
        Assert.Equal(0, await swarm[1].GetReceivedBytesAsync());
        await swarm[0].SignalAsync("CONT");
        var verified = await swarm[1].AskAsync("verify", Model);
        Assert.DoesNotContain("slice-", verified.GetRawText(), StringComparison.Ordinal);

        // A disk without links or file modes works as a restore target.
        await swarm[2].AskAsync("restore", Model, _disk.At("restored"));
        ModelFolder.AssertSame(folder, _disk.At("restored"));

        // Shrinking the donation frees the space once another node has the excess slices.
        await swarm.DonateAsync(2, "50MB");
        await swarm[1].AskAsync("donate", "4MB", _disk.At("donation"));
        await swarm.UntilAsync(
            async () => await GetUsedBytesAsync(swarm[1]) <= 4_000_000, "the space to be freed", Model);
        await AssertWithinQuotaAsync(swarm[1]);
    }

    /// <summary>Simulates a donation from an earlier version, which stored files at their full length.</summary>
    [Fact]
    public void Donation_WithOldLayout_IsSuspendedAndSuggestsRemedy()
    {
        using var state = new WorkFolder();
        using var store = NodeStore.Open(state.Path, TimeProvider.System);
        var ledger = NewLedger();
        var donation = ledger.Donate(20_000_000, _disk.At("donation")).Donation!;
        Assert.True(ledger.GetStatus(donation.Id)!.AvailableBytes > 0);
        var marker = _disk.At("donation", ".weightswarm-donation");
        File.WriteAllText(marker, File.ReadAllText(marker).Replace("\"cut_files\": true", "\"cut_files\": false"));

        var status = NewLedger().GetStatus(donation.Id)!;
        Assert.Equal((DonationState.Present, 0L, true), (status.State, status.AvailableBytes, status.IsSuspended));
        Assert.Contains($"weightswarm donate 0 {donation.Path}", status.Reason, StringComparison.Ordinal);

        DonationLedger NewLedger() =>
            new(store.Donations, NodeId.FromPublicKey("self"u8), state.Path, new LinuxVolumeInspector(),
                TimeProvider.System);
    }

    private async Task AssertWithinQuotaAsync(DaemonProcess node)
    {
        var donation = (await node.AskAsync("donations")).GetProperty("donations")[0];
        Assert.True(
            donation.GetProperty("used_bytes").GetInt64() <= donation.GetProperty("quota_bytes").GetInt64(),
            donation.GetRawText());
        // The marker's temporary file may be listed and then renamed.
        var files = Directory.EnumerateFiles(_disk.At("donation"), "*", SearchOption.AllDirectories);
        Assert.InRange(
            files.Sum(path => FileMetadata.Read(path)?.Bytes ?? 0), 1, donation.GetProperty("quota_bytes").GetInt64());
    }

    private static async Task<long> GetUsedBytesAsync(DaemonProcess node) =>
        (await node.AskAsync("donations")).GetProperty("donations")[0].GetProperty("used_bytes").GetInt64();
}
