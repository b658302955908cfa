using System.Diagnostics;
using System.Globalization;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>A small dedicated tmpfs volume. Requires root.</summary>
internal sealed class TmpfsVolume : IDisposable
{
    private readonly long _bytes;
    private bool _isMounted;

    internal TmpfsVolume(long bytes)
    {
        Prerequisites.Require(Privileges.CanUseNamespaces, "needs root with all capabilities, to mount a tmpfs");
        _bytes = bytes;
        Folder = Directory.CreateTempSubdirectory("weightswarm-tmpfs-").FullName;
        Mount();
    }

    internal string Folder { get; }

    internal string At(params string[] names) => Path.Combine([Folder, .. names]);

    internal void Mount()
    {
        var size = string.Create(CultureInfo.InvariantCulture, $"size={_bytes}");
        Run("mount", "-t", "tmpfs", "-o", size, "none", Folder);
        _isMounted = true;
    }

    internal void Unmount()
    {
        // Lazily, because a daemon or a failing test may have a file open.
        Run("umount", "--lazy", Folder);
        _isMounted = false;
    }

    /// <summary>Takes all the free space with a file named "rest".</summary>
    internal void Fill()
    {
        using var rest = File.OpenHandle(At("rest"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        var block = new byte[1 << 20];
        try
        {
            while (true) RandomAccess.Write(rest, block, RandomAccess.GetLength(rest));
        }
        catch (IOException)
        {
            // The volume is now full.
        }
    }

    internal void Unfill() => File.Delete(At("rest"));

    internal void LimitInodes(int count) => Run("mount", "-o", $"remount,nr_inodes={count}", Folder);

    internal void RemountReadOnly() => Run("mount", "-o", "remount,ro", Folder);

    public void Dispose()
    {
        if (_isMounted) Unmount();
        Directory.Delete(Folder);
    }

    private static void Run(string program, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardError = true, UseShellExecute = false })!;
        var errors = process.StandardError.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)}: {errors}");
    }
}
