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

    private SlowDisk(string folder, string mountpoint, int times) => (Folder, _process) = (
        mountpoint, new PeerProcess(
            "/usr/bin/python3", Script(), folder, mountpoint, times.ToString(CultureInfo.InvariantCulture)));

    /// <summary>The mount point.</summary>
    public string Folder { get; }

    public static async Task<SlowDisk> MountAsync(string folder, string mountpoint, int times)
    {
        Directory.CreateDirectory(mountpoint);
        var disk = new SlowDisk(folder, mountpoint, times);
        await disk._process.LineAsync("ready");
        return disk;
    }

    /// <summary>Unmounts the disk and returns the number of seeks.</summary>
    public async Task<int> EndAsync()
    {
        _process.Tell("end");
        await _process.Reading;
        return int.Parse((await _process.LineAsync("jumps "))[6..], CultureInfo.InvariantCulture);
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static string Script([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "slow_disk.py");
}
