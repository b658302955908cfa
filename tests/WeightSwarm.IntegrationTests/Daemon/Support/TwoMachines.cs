using System.Globalization;

namespace WeightSwarm.IntegrationTests.Daemon.Support;

/// <summary>
/// Two linked network namespaces: the first for a daemon, the second for a program that ignores loopback peers. The
/// second is also linked to the host, for a tracker, but forwards nothing, so the daemon's traffic ends there. Names
/// and addresses derive from the process id, so leftovers of a killed run do not block the next one.
/// </summary>
internal sealed class TwoMachines : IAsyncDisposable
{
    private readonly string _first = $"wsd-{Environment.ProcessId:x}", _second = $"wst-{Environment.ProcessId:x}";

    // An interface's name has at most 15 bytes.
    private readonly string _cable = $"wsc{Environment.ProcessId:x}";

    private TwoMachines()
    {
    }

    /// <summary>The address of the host's end of the link.</summary>
    public static string Ours => Address(1);

    /// <summary>The address of the daemon's machine.</summary>
    public static string First => Address(9);

    /// <summary>The address of the second machine.</summary>
    public static string Second => Address(2);

    private static string Between => Address(10);

    /// <summary>The prefix that runs a command on the daemon's machine.</summary>
    public string[] ThroughFirst => ["ip", "netns", "exec", _first];

    /// <summary>The prefix that runs a command on the second machine.</summary>
    public string[] ThroughSecond => ["ip", "netns", "exec", _second];

    public static async Task<TwoMachines> MakeAsync()
    {
        var made = new TwoMachines();
        await IpAsync("netns", "add", made._first);
        await IpAsync("netns", "add", made._second);
        try
        {
            await IpAsync("link", "add", made._cable, "type", "veth", "peer", "name", "ours", "netns", made._second);
            await IpAsync("addr", "add", $"{Ours}/30", "dev", made._cable);
            await IpAsync("link", "set", made._cable, "up");
            await IpAsync("-n", made._first, "link", "add", "near", "type", "veth",
                "peer", "name", "near", "netns", made._second);
            await SetUpAsync(made._second, "ours", Second);
            await SetUpAsync(made._first, "near", First);
            await SetUpAsync(made._second, "near", Between);
            await IpAsync("-n", made._first, "route", "add", $"{Second}/32", "via", Between);
            return made;
        }
        catch
        {
            await made.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // Deleting either end removes the veth pair. A namespace persists while a process is in it.
        await RunResult.OfAsync("ip", ["link", "del", _cable]);
        await RunResult.OfAsync("ip", ["netns", "del", _first]);
        await IpAsync("netns", "del", _second);
    }

    /// <summary>
    /// Returns one of this process's 16 addresses in 198.18.0.0/15, which is reserved for tests (RFC 2544).
    /// </summary>
    private static string Address(int host)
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
        (await RunResult.OfAsync("ip", arguments)).Succeeded();
}
