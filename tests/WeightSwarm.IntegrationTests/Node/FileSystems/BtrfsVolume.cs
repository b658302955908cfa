using System.Runtime.CompilerServices;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>Marks a test that mounts btrfs. Skipped without the privileges, or if the kernel has no btrfs.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class BtrfsFactAttribute : FactAttribute
{
    public BtrfsFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        Skip = Prerequisites.SkipWithoutNamespaces("mount btrfs");
        if (!File.ReadLines("/proc/filesystems").Any(line => line.EndsWith("\tbtrfs", StringComparison.Ordinal)))
            Skip ??= "this system's kernel has no btrfs: try `modprobe btrfs`, and run the tests again";
    }
}

/// <summary>
/// A small file-backed btrfs with two subvolumes. Every mount of a subvolume gets a new device number.
/// </summary>
internal sealed class BtrfsVolume : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("weightswarm-btrfs-").FullName;
    private readonly HashSet<string> _mounted = [];
    private readonly string _device;

    internal BtrfsVolume(long bytes)
    {
        Prerequisites.RequireTool("mkfs.btrfs");
        using (var image = File.Create(At("image"))) image.SetLength(bytes);
        _device = Run("losetup", "--find", "--show", At("image"));
        Run("mkfs.btrfs", "--quiet", _device);
        Mount("all", "/");
        foreach (var name in new[] { "first", "second" }) Run("btrfs", "subvolume", "create", At("all", name));
    }

    internal string At(params string[] names) => Path.Combine([_root, .. names]);

    /// <summary>Creates the folder and mounts a subvolume on it.</summary>
    internal void Mount(string folder, string subvolume)
    {
        Directory.CreateDirectory(At(folder));
        Run("mount", "-t", "btrfs", "-o", $"subvol={subvolume}", _device, At(folder));
        _mounted.Add(folder);
    }

    internal void Unmount(string folder)
    {
        Run("umount", At(folder));
        _mounted.Remove(folder);
    }

    public void Dispose()
    {
        foreach (var folder in _mounted) Run("umount", "--lazy", At(folder));
        Run("losetup", "--detach", _device);
        Directory.Delete(_root, recursive: true);
    }

    private static string Run(string program, params string[] arguments) =>
        RunResult.RunAsync(program, arguments).GetAwaiter().GetResult().Succeeded().Output.Trim();
}
