using WeightSwarm.IntegrationTests.Torrent;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>A simulated USB disk, implemented by usb_disk.py. Requires root. Its contents survive unplugging.</summary>
internal sealed class UsbDisk : IAsyncDisposable
{
    private readonly TmpfsVolume _backingVolume;
    private ExternalProgram? _driver;

    private UsbDisk(long bytes) => _backingVolume = new TmpfsVolume(bytes);

    /// <summary>The mount point.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("weightswarm-usb-").FullName;

    public static async Task<UsbDisk> CreateAsync(long bytes)
    {
        var disk = new UsbDisk(bytes);
        await disk.PlugInAsync();
        return disk;
    }

    public string At(params string[] names) => Path.Combine([Folder, .. names]);

    public async Task PlugInAsync()
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Node/FileSystems", "usb_disk.py");
        _driver = ExternalProgram.Start("/usr/bin/python3", script, _backingVolume.Folder, Folder);
        await _driver.WaitForLineAsync("ready");
    }

    /// <summary>Unplugs the disk. Open files on it become invalid.</summary>
    public async Task UnplugAsync()
    {
        if (_driver is not { } driver) return;
        _driver = null;
        await driver.WriteLineAsync("");
        await driver.WaitForExitAsync();
        await driver.DisposeAsync();
    }

    /// <summary>
    /// Sets the disk's mode: "hang" never responds, "stale" fails every call, "uncached" refuses shared memory
    /// mappings, and "go" works normally.
    /// </summary>
    public async Task SetModeAsync(string mode)
    {
        await _driver!.WriteLineAsync(mode);
        await _driver.WaitForLineAsync($"now: {mode}");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await UnplugAsync();
        _backingVolume.Dispose();
        Directory.Delete(Folder);
    }
}
