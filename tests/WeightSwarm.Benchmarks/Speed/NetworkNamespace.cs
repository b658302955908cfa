using System.Diagnostics;
using System.Globalization;
using System.Net;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Speed;

/// <summary>
/// A private network namespace for a benchmark run as root. No traffic can leave the machine, and it has addresses
/// outside 127.0.0.0/8. A private PID namespace ensures that no process outlives the benchmark.
/// </summary>
internal static class NetworkNamespace
{
    private const string Marker = "WEIGHTSWARM_BENCH_NETWORK";

    public static bool IsInside => Environment.GetEnvironmentVariable(Marker) is not null;

    public static IPAddress GetAddress(int number) => new([10, 99, 0, (byte)number]);

    /// <summary>
    /// Reruns this program in the namespace and returns its exit code. Returns null if already inside, or if the
    /// namespace cannot be created.
    /// </summary>
    public static int? Enter(string command, string[] arguments)
    {
        if (IsInside) return null;
        if (!Privileges.CanUseNamespaces || !File.Exists("/usr/bin/unshare"))
        {
            Console.Error.WriteLine("skipping transmission: a private network namespace requires root and unshare");
            return null;
        }
        string[] unshareOptions = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc", "--"];
        var start = new ProcessStartInfo(
            "/usr/bin/unshare", [.. unshareOptions, Environment.ProcessPath!, command, .. arguments]);
        start.Environment[Marker] = "1";
        using var process = Process.Start(start)!;
        process.WaitForExit();
        return process.ExitCode;
    }

    /// <summary>Brings up loopback and assigns the addresses in the current namespace.</summary>
    public static void SetUp()
    {
        if (!IsInside) return;
        Command.GetOutput("/usr/sbin/ip", "link", "set", "lo", "up");
        foreach (var number in new[] { 1, 11, 12, 13, 21 })
            Command.GetOutput("/usr/sbin/ip", "address", "add", string.Create(
                CultureInfo.InvariantCulture, $"{GetAddress(number)}/32"), "dev", "lo");
    }
}
