using System.Globalization;
using System.Net;
using WeightSwarm.IntegrationTests.Daemon.Support;
using WeightSwarm.IntegrationTests.Torrent;

namespace WeightSwarm.IntegrationTests.Twins;

/// <summary>
/// Emulated machines (network namespaces) connected by a WAN that delays, drops and partitions packets. The test
/// process is the last machine. Leftovers of a killed run are harmless: names and addresses derive from the process id,
/// and the devices disappear with the relay process.
/// </summary>
internal sealed class Wan : IAsyncDisposable
{
    private const int MaxMachines = 14;

    private static int _made;

    // Up to 8 instances per process get distinct names and addresses.
    private readonly int _number = Environment.ProcessId * 8 + Interlocked.Increment(ref _made) % 8;
    private readonly int _machines;
    private readonly OtherProgram _carrier;
    private int _told;

    private Wan(int machines)
    {
        _machines = machines;
        var script = Path.Combine(AppContext.BaseDirectory, "Twins", "wan.py");
        var devices = Enumerable.Range(0, machines + 1).Select(m => $"{Device(m)}={AddressOf(m)}");
        _carrier = OtherProgram.Start("/usr/bin/python3", [script, .. devices]);
    }

    /// <summary>Creates the given number of machines (at most 13) in addition to the test's own.</summary>
    public static async Task<Wan> MakeAsync(int machines)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(machines, MaxMachines);
        var wan = new Wan(machines);
        try
        {
            await wan.ConnectAsync();
            return wan;
        }
        catch
        {
            await wan.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns a machine's address. The last machine is the test process.</summary>
    public IPAddress AddressOf(int machine) => Address(machine + 1);

    /// <summary>Returns the command prefix that runs a program on a machine.</summary>
    public string[] Through(int machine) => ["ip", "netns", "exec", Name(machine)];

    /// <summary>Sets the one-way latency and maximum jitter between two machines.</summary>
    public Task LinkAsync(int a, int b, int ms, int jitterMs) => TellAsync($"link {a} {b} {ms} {jitterMs}");

    /// <summary>Sets the packet loss, per thousand.</summary>
    public Task LoseAsync(int perThousand) => TellAsync($"loss {perThousand}");

    /// <summary>Partitions the network. The test process is on side 0.</summary>
    public Task CutAsync(Func<int, int> sideOf) => TellAsync(
        $"sides {string.Join(' ', Enumerable.Range(0, _machines).Select(sideOf).Append(0))}");

    /// <summary>Returns the TCP bytes that each machine has sent from or to a port, including headers.</summary>
    public async Task<long[]> SentAsync(int port) =>
        [.. (await TellAsync($"sent {port}")).Split(' ')[2..].Select(n => long.Parse(n, CultureInfo.InvariantCulture))];

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _carrier.DisposeAsync();
        await RunResult.OfAsync("ip", ["route", "del", "blackhole", Network, "metric", "1000"]);
        for (var machine = 0; machine < _machines; machine++)
            await RunResult.OfAsync("ip", ["netns", "del", Name(machine)]);
    }

    private async Task<string> TellAsync(FormattableString command)
    {
        await _carrier.TellAsync(command.ToString(CultureInfo.InvariantCulture));
        return await _carrier.LineAsync($"{++_told} ");
    }

    private async Task ConnectAsync()
    {
        await _carrier.LineAsync("ready");
        for (var machine = 0; machine < _machines; machine++) await PlugInAsync(machine);
        // Once the device is gone, packets must not leave by another route.
        await IpAsync("route", "add", "blackhole", Network, "metric", "1000");
        await IpAsync("addr", "add", AddressOf(_machines).ToString(), "dev", Device(_machines));
        await IpAsync("link", "set", Device(_machines), "up");
        await IpAsync("route", "add", Network, "dev", Device(_machines));
    }

    private async Task PlugInAsync(int machine)
    {
        var name = Name(machine);
        await IpAsync("netns", "add", name);
        await IpAsync("link", "set", Device(machine), "netns", name, "name", "wan");
        await IpAsync("-n", name, "link", "set", "lo", "up");
        await IpAsync("-n", name, "addr", "add", AddressOf(machine).ToString(), "dev", "wan");
        await IpAsync("-n", name, "link", "set", "wan", "up");
        await IpAsync("-n", name, "route", "add", "default", "dev", "wan");
    }

    private string Network => $"{Address(0)}/28";

    // A device's name has at most 15 bytes.
    private string Device(int machine) => Text($"wsn{_number:x}-{machine}");

    private string Name(int machine) => Text($"wsm-{_number:x}-{machine}");

    /// <summary>Returns one of sixteen addresses in 198.18.0.0/15, which is reserved for tests (RFC 2544).</summary>
    private IPAddress Address(int host)
    {
        var number = (_number % 0x2000 * 16) + host;
        return new IPAddress([198, (byte)(18 + (number >> 16)), (byte)(number >> 8), (byte)number]);
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static async Task IpAsync(params string[] arguments) =>
        (await RunResult.OfAsync("ip", arguments)).Succeeded();
}
