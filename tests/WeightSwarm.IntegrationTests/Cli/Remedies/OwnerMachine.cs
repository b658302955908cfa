using System.Diagnostics;
using System.Globalization;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>
/// The machine of a node's owner: a private mount namespace with its own fstab, and a shell that finds
/// <c>weightswarm</c> and <c>sudo</c>. Requires root, so its <c>sudo</c> only runs the command.
/// </summary>
internal sealed class OwnerMachine : IAsyncDisposable
{
    private readonly WorkFolder _folder = new();
    private readonly Process _holder;
    private readonly string[] _namespaces;

    private OwnerMachine(bool isOffline)
    {
        _namespaces = isOffline ? ["--mount", "--net"] : ["--mount"];
        Directory.CreateDirectory(_folder.At("bin"));
        File.CreateSymbolicLink(_folder.At("bin", "weightswarm"), ProgramUnderTest.Path);
        File.WriteAllText(_folder.At("bin", "sudo"), "#!/bin/sh\nexec \"$@\"\n");
        File.SetUnixFileMode(_folder.At("bin", "sudo"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        File.WriteAllText(_folder.At("fstab"), "");
        // The namespaces last until cat's input is closed, which also happens if the test run is killed.
        _holder = Process.Start(ProgramUnderTest.CreateStartInfo(
            "unshare", [.. _namespaces, "--propagation", "private", "sh", "-c", "echo ready; exec cat"]))!;
    }

    /// <summary>The wrapper that runs a program on this machine as root.</summary>
    public string[] Wrapper =>
    [
        "nsenter", "--target", _holder.Id.ToString(CultureInfo.InvariantCulture), .. _namespaces, "env",
        $"PATH={_folder.At("bin")}:{Environment.GetEnvironmentVariable("PATH")}",
        $"LIBMOUNT_FSTAB={_folder.At("fstab")}",
    ];

    /// <summary>The wrapper that runs a program on this machine, subject to file permissions like any user.</summary>
    public string[] UserWrapper => [.. Wrapper, "setpriv", "--bounding-set=-dac_override,-dac_read_search,-fowner"];

    /// <param name="isOffline">Whether the machine has only a loopback interface of its own.</param>
    public static async Task<OwnerMachine> StartAsync(bool isOffline = false)
    {
        var machine = new OwnerMachine(isOffline);
        Assert.Equal("ready", await machine._holder.StandardOutput.ReadLineAsync());
        if (isOffline) await machine.MustAsync("ip", "link", "set", "lo", "up");
        return machine;
    }

    /// <summary>Runs a line in the owner's shell.</summary>
    public Task<RunResult> RunAsync(string line) =>
        RunResult.RunAsync(Wrapper[0], [.. Wrapper[1..], "bash", "-c", line]);

    /// <summary>Starts a line that keeps running in the owner's shell. The caller must end the process.</summary>
    public Process Start(string line) =>
        Process.Start(ProgramUnderTest.CreateStartInfo(Wrapper[0], [.. Wrapper[1..], "bash", "-c", line]))!;

    /// <summary>Runs a program that must succeed.</summary>
    public async Task MustAsync(params string[] words) =>
        (await RunAsync(string.Join(' ', words.Select(ShellQuoting.Quote)))).Succeeded();

    /// <summary>
    /// Mounts a new disk that is listed in the fstab, and returns its mount point. The contents survive unmounting.
    /// </summary>
    public async Task<string> AddDiskAsync(int mebibytes)
    {
        // Desktops mount a disk under its label, which often has a space or an apostrophe.
        var (device, mountPoint) = (_folder.At("device"), _folder.At("owner's disk"));
        await MustAsync("mkdir", device, mountPoint);
        var size = FormattableString.Invariant($"size={mebibytes}m");
        await MustAsync("mount", "-t", "tmpfs", "-o", size, "none", device);
        await AddToFstabAsync(device, mountPoint);
        await MustAsync("mount", mountPoint);
        return mountPoint;
    }

    /// <summary>Lists a bind mount in the fstab, without mounting it.</summary>
    public Task AddToFstabAsync(string source, string mountPoint)
    {
        static string Escape(string path) => path.Replace(" ", "\\040", StringComparison.Ordinal);
        return File.AppendAllTextAsync(_folder.At("fstab"), $"{Escape(source)} {Escape(mountPoint)} none bind\n");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _holder.StandardInput.Close();
        await _holder.WaitForExitAsync();
        _holder.Dispose();
        _folder.Dispose();
    }
}
