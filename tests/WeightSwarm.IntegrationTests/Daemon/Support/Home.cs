using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;

namespace WeightSwarm.IntegrationTests.Daemon.Support;

/// <summary>
/// Two machines behind a home router with one public IPv4 address, and one machine outside. Each is a network namespace
/// with no link to the host or to any other network.
/// </summary>
internal sealed class Home : IAsyncDisposable
{
    /// <summary>The router's public address and the outside machine's address.</summary>
    public const string Public = "45.7.1.1", Outside = "45.7.1.2";

    private static int _made;

    private readonly string _name = Text($"wsh-{Environment.ProcessId:x}-{Interlocked.Increment(ref _made)}");
    private Process? _router;

    private Home()
    {
    }

    public static async Task<Home> MakeAsync()
    {
        var home = new Home();
        try
        {
            await home.AddAsync("router");
            await home.AddAsync("outside", Outside, Public);
            for (var machine = 0; machine < 2; machine++)
                await home.AddAsync(Text($"m{machine}"), Text($"192.168.{machine}.2"), Text($"192.168.{machine}.1"));
            (await RunResult.OfAsync("ip", ["netns", "exec", home.Of("router"), "sh", "-c",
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
    public DaemonStart HomeDaemon(int machine) => Daemon(Text($"m{machine}"));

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
            await RunResult.OfAsync("ip", ["netns", "del", Of(machine)]);
    }

    private DaemonStart Daemon(string machine) => new()
    {
        Listen = "",
        GossipPort = 6890,
        TorrentPort = 6891,
        HttpPort = 6892,
        Through = ["ip", "netns", "exec", Of(machine)],
        DhtNodes = [$"{Outside}:6891"],
    };

    private async Task StartRouterAsync()
    {
        _router = Process.Start(ProgramUnderTest.Start(
            "ip", ["netns", "exec", Of("router"), "python3", Script(), "outside", Public]))!;
        if (await _router.StandardOutput.ReadLineAsync() != "ready")
            Assert.Fail($"the router failed to start: {await _router.StandardError.ReadToEndAsync()}");
    }

    /// <summary>Creates a machine, and links it to the router if it has an address.</summary>
    private async Task AddAsync(string machine, string? address = null, string? router = null)
    {
        await IpAsync("netns", "add", Of(machine));
        await IpAsync("-n", Of(machine), "link", "set", "lo", "up");
        if (address is null) return;
        await IpAsync("-n", Of("router"), "link", "add", "name", machine, "type", "veth",
            "peer", "name", "wan", "netns", Of(machine));
        await IpAsync("-n", Of("router"), "addr", "add", $"{router}/24", "dev", machine);
        await IpAsync("-n", Of("router"), "link", "set", machine, "up");
        await IpAsync("-n", Of(machine), "addr", "add", $"{address}/24", "dev", "wan");
        await IpAsync("-n", Of(machine), "link", "set", "wan", "up");
        // The outside machine has no route to the home's private addresses.
        if (machine != "outside") await IpAsync("-n", Of(machine), "route", "add", "default", "via", router!);
    }

    private string Of(string machine) => $"{_name}-{machine}";

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static string Script([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "home_router.py");

    private static async Task IpAsync(params string[] arguments) =>
        (await RunResult.OfAsync("ip", arguments)).Succeeded();
}
