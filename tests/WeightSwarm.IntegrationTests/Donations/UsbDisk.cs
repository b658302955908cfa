using WeightSwarm.IntegrationTests.Torrent;

namespace WeightSwarm.IntegrationTests.Donations;

/// <summary>A simulated USB disk, implemented by usb_disk.py. Requires root. Its contents survive unplugging.</summary>
internal sealed class UsbDisk : IAsyncDisposable
{
    private readonly TmpfsVolume _bytes;
    private OtherProgram? _driver;

    private UsbDisk(long bytes) => _bytes = new TmpfsVolume(bytes);

    /// <summary>The mount point.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("weightswarm-usb-").FullName;

    public static async Task<UsbDisk> MakeAsync(long bytes)
    {
        var disk = new UsbDisk(bytes);
        await disk.PlugInAsync();
        return disk;
    }

    public string At(params string[] names) => Path.Combine([Folder, .. names]);

    public async Task PlugInAsync()
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Donations", "usb_disk.py");
        _driver = OtherProgram.Start("/usr/bin/python3", script, _bytes.Folder, Folder);
        await _driver.LineAsync("ready");
    }

    /// <summary>Unplugs the disk. Open files on it become invalid.</summary>
    public async Task PullOutAsync()
    {
        if (_driver is not { } driver) return;
        _driver = null;
        await driver.TellAsync("");
        await driver.ExitAsync();
        await driver.DisposeAsync();
    }

    /// <summary>
    /// Sets the disk's mode: "hang" never responds, "stale" fails every call, and "go" works normally.
    /// </summary>
    public async Task BehaveAsync(string how)
    {
        await _driver!.TellAsync(how);
        await _driver.LineAsync($"now: {how}");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await PullOutAsync();
        _bytes.Dispose();
        Directory.Delete(Folder);
    }
}
