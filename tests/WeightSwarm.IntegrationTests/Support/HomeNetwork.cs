using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// Two machines behind a home router with one public IPv4 address, and one machine outside. Each is a network namespace
/// with no link to the host or to any other network.
/// </summary>
internal sealed class HomeNetwork : IAsyncDisposable
{
    /// <summary>The router's public address and the outside machine's address.</summary>
    public const string Public = "45.7.1.1", Outside = "45.7.1.2";

    private static int _count;

    private readonly string _name = Format($"wsh-{Environment.ProcessId:x}-{Interlocked.Increment(ref _count)}");
    private Process? _router;

    private HomeNetwork()
    {
    }

    public static async Task<HomeNetwork> CreateAsync()
    {
        var home = new HomeNetwork();
        try
        {
            await home.AddAsync("router");
            await home.AddAsync("outside", Outside, Public);
            for (var machine = 0; machine < 2; machine++)
                await home.AddAsync(
                    Format($"m{machine}"), Format($"192.168.{machine}.2"), Format($"192.168.{machine}.1"));
            (await RunResult.RunAsync("ip", ["netns", "exec", home.GetNamespace("router"), "sh", "-c",
                "echo 1 > /proc/sys/net/ipv4/ip_forward"])).Succeeded();
            await home.StartRouterAsync();
            return home;
        }
        catch
        {
            await home.DisposeAsync();
            throw;
        }
    }

    /// <summary>Options for a daemon on the outside machine, with the default ports.</summary>
    public DaemonStart OutsideDaemon => Daemon("outside");

    /// <summary>Options for a daemon on a home machine, with the default ports.</summary>
    public DaemonStart HomeDaemon(int machine) => Daemon(Format($"m{machine}"));

    /// <summary>Restarts the router, which then assigns different external ports.</summary>
    public async Task RestartRouterAsync()
    {
        await _router!.StandardInput.WriteLineAsync("restart");
        await _router.StandardInput.FlushAsync();
        Assert.Equal("done", await _router.StandardOutput.ReadLineAsync());
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_router is not null)
        {
            if (!_router.HasExited) _router.Kill();
            await _router.WaitForExitAsync();
            _router.Dispose();
        }
        foreach (var machine in new[] { "outside", "m0", "m1", "router" })
            await RunResult.RunAsync("ip", ["netns", "del", GetNamespace(machine)]);
    }

    private DaemonStart Daemon(string machine) => new()
    {
        Listen = "",
        GossipPort = 6890,
        TorrentPort = 6891,
        HttpPort = 6892,
        Wrapper = ["ip", "netns", "exec", GetNamespace(machine)],
        DhtNodes = [$"{Outside}:6891"],
    };

    private async Task StartRouterAsync()
    {
        _router = Process.Start(ProgramUnderTest.CreateStartInfo(
            "ip", ["netns", "exec", GetNamespace("router"), "python3", GetScriptPath(), "outside", Public]))!;
        if (await _router.StandardOutput.ReadLineAsync() != "ready")
            Assert.Fail($"the router failed to start: {await _router.StandardError.ReadToEndAsync()}");
    }

    /// <summary>Creates a machine, and links it to the router if it has an address.</summary>
    private async Task AddAsync(string machine, string? address = null, string? router = null)
    {
        await IpAsync("netns", "add", GetNamespace(machine));
        await IpAsync("-n", GetNamespace(machine), "link", "set", "lo", "up");
        if (address is null) return;
        await IpAsync("-n", GetNamespace("router"), "link", "add", "name", machine, "type", "veth",
            "peer", "name", "wan", "netns", GetNamespace(machine));
        await IpAsync("-n", GetNamespace("router"), "addr", "add", $"{router}/24", "dev", machine);
        await IpAsync("-n", GetNamespace("router"), "link", "set", machine, "up");
        await IpAsync("-n", GetNamespace(machine), "addr", "add", $"{address}/24", "dev", "wan");
        await IpAsync("-n", GetNamespace(machine), "link", "set", "wan", "up");
        // The outside machine has no route to the home's private addresses.
        if (machine != "outside") await IpAsync("-n", GetNamespace(machine), "route", "add", "default", "via", router!);
    }

    private string GetNamespace(string machine) => $"{_name}-{machine}";

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static string GetScriptPath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "home_router.py");

    private static async Task IpAsync(params string[] arguments) =>
        (await RunResult.RunAsync("ip", arguments)).Succeeded();
}
