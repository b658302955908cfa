using System.Diagnostics;
using WeightSwarm.Cli.Service;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>The executable that tests run as the daemon.</summary>
internal static class ProgramUnderTest
{
    /// <summary>Absolute path of the native build named by tests/run, or else of the build next to the tests.</summary>
    public static string Path { get; } = Environment.GetEnvironmentVariable("PROGRAM_UNDER_TEST")
        ?? System.IO.Path.Combine(AppContext.BaseDirectory, "weightswarm");

    /// <summary>Whether PROGRAM_UNDER_TEST is set.</summary>
    public static bool IsNamed => Environment.GetEnvironmentVariable("PROGRAM_UNDER_TEST") is not null;

    /// <summary>
    /// Creates start info for any program, with redirected streams and no inherited systemd or WeightSwarm settings.
    /// </summary>
    public static ProcessStartInfo CreateStartInfo(string program, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        Prerequisites.RequireCommand(program, start.ArgumentList);
        // A managed build does not look for .NET on PATH.
        start.Environment["DOTNET_ROOT"] = HostMachine.Current.DotnetFolder;
        foreach (var name in new[] { "NOTIFY_SOCKET", "WATCHDOG_USEC", "JOURNAL_STREAM", "WEIGHTSWARM_STATE" })
            start.Environment.Remove(name);
        start.Environment["PYTHONIOENCODING"] = "utf-8";
        start.Environment[TestOptions.LongStallTimeoutsVariable] = "1";
        // Ignore the configuration of the user running the tests.
        start.Environment["WEIGHTSWARM_CONFIG"] = "/dev/null";
        // Other BitTorrent clients need this for file names outside ASCII. Ours must not, because a container lacks it.
        start.Environment["LANG"] = "C.UTF-8";
        if (program != Path && !start.ArgumentList.Contains(Path)) return start;
        start.Environment.Remove("LANG");
        // A managed build does not run for long enough to gain from compiling its busy methods a second time.
        start.Environment["DOTNET_TC_CallCounting"] = "0";
        // No test reaches a public server, and parsing the system's certificates takes a third of a daemon's startup.
        start.Environment["SSL_CERT_FILE"] = start.Environment["SSL_CERT_DIR"] = "/dev/null";
        return start;
    }
}
