using System.Globalization;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// Two linked network namespaces: the first for a daemon, the second for a program that ignores loopback peers. The
/// second is also linked to the host, for a tracker, but forwards nothing, so the daemon's traffic ends there. Names
/// and addresses derive from the process id, so leftovers of a killed run do not block the next one.
/// </summary>
internal sealed class TwoMachines : IAsyncDisposable
{
    private const string FirstName = "first", SecondName = "second";

    private readonly NetworkNamespaces _network = new();

    // An interface's name has at most 15 bytes.
    private readonly string _link = $"wsc{Environment.ProcessId:x}";

    private TwoMachines()
    {
    }

    /// <summary>The address of the host's end of the link.</summary>
    public static string Host => GetAddress(1);

    /// <summary>The address of the daemon's machine.</summary>
    public static string First => GetAddress(9);

    /// <summary>The address of the second machine.</summary>
    public static string Second => GetAddress(2);

    private static string Between => GetAddress(10);

    /// <summary>The prefix that runs a command on the daemon's machine.</summary>
    public string[] FirstWrapper => _network.GetWrapper(FirstName);

    /// <summary>The prefix that runs a command on the second machine.</summary>
    public string[] SecondWrapper => _network.GetWrapper(SecondName);

    public static async Task<TwoMachines> CreateAsync()
    {
        var machines = new TwoMachines();
        try
        {
            await machines.ConnectAsync();
            return machines;
        }
        catch
        {
            await machines.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // Deleting either end removes the veth pair. A namespace persists while a process is in it.
        await RunResult.RunAsync("ip", ["link", "del", _link]);
        await _network.DisposeAsync();
    }

    /// <summary>
    /// Returns one of this process's 16 addresses in 198.18.0.0/15, which is reserved for tests (RFC 2544).
    /// </summary>
    private static string GetAddress(int host)
    {
        var address = (Environment.ProcessId % 0x2000 * 16) + host;
        return string.Create(
            CultureInfo.InvariantCulture, $"198.{18 + (address >> 16)}.{(address >> 8) & 255}.{address & 255}");
    }

    private async Task ConnectAsync()
    {
        await _network.AddMachineAsync(FirstName);
        await _network.AddMachineAsync(SecondName);
        await IpAsync("link", "add", _link, "type", "veth", "peer", "name", "ours",
            "netns", _network.GetNamespace(SecondName));
        await IpAsync("addr", "add", $"{Host}/30", "dev", _link);
        await IpAsync("link", "set", _link, "up");
        await _network.LinkAsync(SecondName, FirstName);
        await _network.RunAsync(SecondName, $"""
            ip addr add {Second}/30 dev ours; ip link set ours up
            ip addr add {Between}/30 dev {FirstName}
            """);
        await _network.RunAsync(FirstName, $"ip addr add {First}/30 dev wan; ip route add {Second}/32 via {Between}");
    }

    private static async Task IpAsync(params string[] arguments) =>
        (await RunResult.RunAsync("ip", arguments)).Succeeded();
}
