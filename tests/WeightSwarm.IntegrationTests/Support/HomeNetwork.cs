using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// Two machines behind a home router with one public IPv4 address, and one machine outside. Each is a network namespace
/// with no link to the host or to any other network.
/// </summary>
internal sealed class HomeNetwork : IAsyncDisposable
{
    /// <summary>The router's public address and the outside machine's address.</summary>
    public const string Public = $"{PublicSubnet}.1", Outside = $"{PublicSubnet}.2";

    private const string PublicSubnet = "45.7.1";

    private readonly NetworkNamespaces _network = new();
    private Process? _router;

    private HomeNetwork()
    {
    }

    public static async Task<HomeNetwork> CreateAsync()
    {
        var home = new HomeNetwork();
        try
        {
            await home._network.AddRouterAsync("router");
            await home.AddAsync("outside", PublicSubnet);
            // The outside machine has no route to the home's private addresses.
            await home._network.RunAsync("outside", "ip route del default");
            for (var machine = 0; machine < 2; machine++)
                await home.AddAsync(Format($"m{machine}"), Format($"192.168.{machine}"));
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
        await _network.DisposeAsync();
    }

    private DaemonStart Daemon(string machine) => new()
    {
        Listen = "",
        GossipPort = 6890,
        TorrentPort = 6891,
        HttpPort = 6892,
        Wrapper = _network.GetWrapper(machine),
        DhtNodes = [$"{Outside}:6891"],
    };

    private async Task StartRouterAsync()
    {
        _router = Process.Start(ProgramUnderTest.CreateStartInfo(
            "ip", ["netns", "exec", _network.GetNamespace("router"), "python3", GetScriptPath(), "outside", Public]))!;
        if (await _router.StandardOutput.ReadLineAsync() != "ready")
            Assert.Fail($"the router failed to start: {await _router.StandardError.ReadToEndAsync()}");
    }

    private async Task AddAsync(string machine, string subnet)
    {
        await _network.AddMachineAsync(machine);
        await _network.LinkAsync("router", machine);
        await _network.AssignSubnetAsync("router", machine, subnet);
    }

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static string GetScriptPath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "home_router.py");
}
