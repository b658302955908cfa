using System.Globalization;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// Two linked network namespaces: the first for a daemon, the second for a program that ignores loopback peers. The
/// second is also linked to the host, for a tracker, but forwards nothing, so the daemon's traffic ends there. Names
/// and addresses derive from the process id, so leftovers of a killed run do not block the next one.
/// </summary>
internal sealed class TwoMachines : IAsyncDisposable
{
    private readonly string _first = $"wsd-{Environment.ProcessId:x}", _second = $"wst-{Environment.ProcessId:x}";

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
    public string[] FirstWrapper => ["ip", "netns", "exec", _first];

    /// <summary>The prefix that runs a command on the second machine.</summary>
    public string[] SecondWrapper => ["ip", "netns", "exec", _second];

    public static async Task<TwoMachines> CreateAsync()
    {
        var machines = new TwoMachines();
        await IpAsync("netns", "add", machines._first);
        await IpAsync("netns", "add", machines._second);
        try
        {
            await IpAsync(
                "link", "add", machines._link, "type", "veth", "peer", "name", "ours", "netns", machines._second);
            await IpAsync("addr", "add", $"{Host}/30", "dev", machines._link);
            await IpAsync("link", "set", machines._link, "up");
            await IpAsync("-n", machines._first, "link", "add", "near", "type", "veth",
                "peer", "name", "near", "netns", machines._second);
            await SetUpAsync(machines._second, "ours", Second);
            await SetUpAsync(machines._first, "near", First);
            await SetUpAsync(machines._second, "near", Between);
            await IpAsync("-n", machines._first, "route", "add", $"{Second}/32", "via", Between);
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
        await RunResult.RunAsync("ip", ["netns", "del", _first]);
        await IpAsync("netns", "del", _second);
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

    private static async Task SetUpAsync(string machine, string link, string address)
    {
        await IpAsync("-n", machine, "addr", "add", $"{address}/30", "dev", link);
        await IpAsync("-n", machine, "link", "set", link, "up");
        await IpAsync("-n", machine, "link", "set", "lo", "up");
    }

    private static async Task IpAsync(params string[] arguments) =>
        (await RunResult.RunAsync("ip", arguments)).Succeeded();
}
