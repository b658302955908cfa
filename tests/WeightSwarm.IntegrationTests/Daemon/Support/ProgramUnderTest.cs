using System.Diagnostics;

namespace WeightSwarm.IntegrationTests.Daemon.Support;

/// <summary>The program that daemons of tests run.</summary>
internal static class ProgramUnderTest
{
    /// <summary>Absolute: the native one that tests/run names, else the one that was built beside the tests.</summary>
    public static string Path { get; } = Environment.GetEnvironmentVariable("PROGRAM_UNDER_TEST")
        ?? System.IO.Path.Combine(AppContext.BaseDirectory, "weightswarm");

    /// <summary>A start of any program whose output is read and whose environment says nothing about us.</summary>
    public static ProcessStartInfo Start(string program, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        foreach (var name in new[] { "NOTIFY_SOCKET", "WATCHDOG_USEC", "JOURNAL_STREAM", "WEIGHTSWARM_STATE" })
            start.Environment.Remove(name);
        start.Environment["PYTHONIOENCODING"] = "utf-8";
        // The configuration of whoever runs the tests is not theirs.
        start.Environment["WEIGHTSWARM_CONFIG"] = "/dev/null";
        return start;
    }
}
