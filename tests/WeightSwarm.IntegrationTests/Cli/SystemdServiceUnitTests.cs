using System.Diagnostics;
using WeightSwarm.Cli.Service;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli;

/// <summary>Checks the unit file with <c>systemd-analyze verify</c>.</summary>
public class SystemdServiceUnitTests
{
    [Fact]
    public async Task Unit_PassesSystemdsVerification()
    {
        var (code, output) = await VerifyAsync(unit => unit);
        Assert.True(code == 0 && output.Length == 0, $"systemd-analyze verify exited with {code}: {output}");
    }

    [Fact]
    public async Task BrokenUnit_FailsVerification()
    {
        var (_, output) = await VerifyAsync(
            unit => unit.Replace("WatchdogSec=120", "WatchdogSec=soon", StringComparison.Ordinal));
        Assert.Contains("soon", output, StringComparison.Ordinal);
    }

    private static async Task<(int Code, string Output)> VerifyAsync(Func<string, string> change)
    {
        var folder = Directory.CreateTempSubdirectory("weightswarm-unit-").FullName;
        try
        {
            // The program must exist and be executable, but is never run.
            var path = Path.Combine(folder, SystemdServiceUnit.Name);
            await File.WriteAllTextAsync(path, change(SystemdServiceUnit.Render("/bin/true")));
            var grants = SystemdFolderAccessDropIn.Parse("");
            grants.Add(SystemdFolderAccessDropIn.FormatWritable("/mnt/a disk 100%"));
            grants.Add(SystemdFolderAccessDropIn.FormatWritable("/home/ann/a:b"));
            grants.Add(SystemdFolderAccessDropIn.FormatReadable("/home/ann/models"));
            Directory.CreateDirectory(path + ".d");
            await File.WriteAllTextAsync(path + ".d/folders.conf", grants.ToString());
            return await RunAsync("systemd-analyze", "verify", "--man=no", path);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task<(int Code, string Output)> RunAsync(string program, params string[] arguments)
    {
        using var process = Prerequisites.Start(new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        });
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, (await output + await error).Trim());
    }
}
