using System.Globalization;
using System.Runtime.CompilerServices;
using WeightSwarm.Benchmarks.Speed;

namespace WeightSwarm.Benchmarks.Seeding;

/// <summary>
/// Mounts a folder with the delays of a hard disk (see slow_disk.py). A fresh mount has nothing cached.
/// </summary>
internal sealed class SlowDisk : IAsyncDisposable
{
    private readonly PeerProcess _process;

    private SlowDisk(string folder, string mountpoint, int slowdown) => (Folder, _process) = (
        mountpoint, new PeerProcess(
            "/usr/bin/python3", GetScriptPath(), folder, mountpoint, slowdown.ToString(CultureInfo.InvariantCulture)));

    /// <summary>The mount point.</summary>
    public string Folder { get; }

    public static async Task<SlowDisk> MountAsync(string folder, string mountpoint, int slowdown)
    {
        Directory.CreateDirectory(mountpoint);
        var disk = new SlowDisk(folder, mountpoint, slowdown);
        await disk._process.WaitForLineAsync("ready");
        return disk;
    }

    /// <summary>Unmounts the disk and returns the number of seeks.</summary>
    public async Task<int> UnmountAsync()
    {
        _process.WriteLine("end");
        await _process.OutputCompleted;
        return int.Parse((await _process.WaitForLineAsync("jumps "))[6..], CultureInfo.InvariantCulture);
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static string GetScriptPath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "slow_disk.py");
}
