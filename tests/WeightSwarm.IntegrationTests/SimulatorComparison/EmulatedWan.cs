using System.Globalization;
using System.Net;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;

namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>
/// Emulated machines (network namespaces) connected by a WAN that delays, drops and partitions packets. The test
/// process is the last machine. Leftovers of a killed run are harmless: names and addresses derive from the process id,
/// and the devices disappear with the relay process.
/// </summary>
internal sealed class EmulatedWan : IAsyncDisposable
{
    private const int MaxMachines = 14;

    private static int _instanceCount;

    // Up to 8 instances per process get distinct names and addresses.
    private readonly int _number = Environment.ProcessId * 8 + Interlocked.Increment(ref _instanceCount) % 8;
    private readonly int _machines;
    private readonly ExternalProgram _relay;
    private int _commandCount;

    private EmulatedWan(int machines)
    {
        _machines = machines;
        var script = Path.Combine(AppContext.BaseDirectory, "SimulatorComparison", "wan.py");
        var devices = Enumerable.Range(0, machines + 1).Select(m => $"{GetDeviceName(m)}={GetAddress(m)}");
        _relay = ExternalProgram.Start("/usr/bin/python3", [script, .. devices]);
    }

    /// <summary>Creates the given number of machines (at most 13) in addition to the test's own.</summary>
    public static async Task<EmulatedWan> CreateAsync(int machines)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(machines, MaxMachines);
        var wan = new EmulatedWan(machines);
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
    public IPAddress GetAddress(int machine) => GetHostAddress(machine + 1);

    /// <summary>Returns the command prefix that runs a program on a machine.</summary>
    public string[] GetCommandPrefix(int machine) => ["ip", "netns", "exec", GetNamespaceName(machine)];

    /// <summary>Sets the one-way latency and maximum jitter between two machines.</summary>
    public Task SetLatencyAsync(int a, int b, int ms, int jitterMs) =>
        SendCommandAsync($"link {a} {b} {ms} {jitterMs}");

    /// <summary>Sets the packet loss, per thousand.</summary>
    public Task SetLossAsync(int perThousand) => SendCommandAsync($"loss {perThousand}");

    /// <summary>Partitions the network. The test process is on side 0.</summary>
    public Task PartitionAsync(Func<int, int> sideOf) => SendCommandAsync(
        $"sides {string.Join(' ', Enumerable.Range(0, _machines).Select(sideOf).Append(0))}");

    /// <summary>Returns the TCP bytes that each machine has sent from or to a port, including headers.</summary>
    public async Task<long[]> GetSentBytesAsync(int port) =>
        [.. (await SendCommandAsync($"sent {port}"))
            .Split(' ')[2..].Select(n => long.Parse(n, CultureInfo.InvariantCulture))];

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _relay.DisposeAsync();
        await RunResult.RunAsync("ip", ["route", "del", "blackhole", Network, "metric", "1000"]);
        for (var machine = 0; machine < _machines; machine++)
            await RunResult.RunAsync("ip", ["netns", "del", GetNamespaceName(machine)]);
    }

    private async Task<string> SendCommandAsync(FormattableString command)
    {
        await _relay.WriteLineAsync(command.ToString(CultureInfo.InvariantCulture));
        return await _relay.WaitForLineAsync($"{++_commandCount} ");
    }

    private async Task ConnectAsync()
    {
        await _relay.WaitForLineAsync("ready");
        for (var machine = 0; machine < _machines; machine++) await PlugInAsync(machine);
        // Once the device is gone, packets must not leave by another route.
        await RunIpAsync("route", "add", "blackhole", Network, "metric", "1000");
        await RunIpAsync("addr", "add", GetAddress(_machines).ToString(), "dev", GetDeviceName(_machines));
        await RunIpAsync("link", "set", GetDeviceName(_machines), "up");
        await RunIpAsync("route", "add", Network, "dev", GetDeviceName(_machines));
    }

    private async Task PlugInAsync(int machine)
    {
        var name = GetNamespaceName(machine);
        await RunIpAsync("netns", "add", name);
        await RunIpAsync("link", "set", GetDeviceName(machine), "netns", name, "name", "wan");
        await RunIpAsync("-n", name, "link", "set", "lo", "up");
        await RunIpAsync("-n", name, "addr", "add", GetAddress(machine).ToString(), "dev", "wan");
        await RunIpAsync("-n", name, "link", "set", "wan", "up");
        await RunIpAsync("-n", name, "route", "add", "default", "dev", "wan");
    }

    private string Network => $"{GetHostAddress(0)}/28";

    // A device's name has at most 15 bytes.
    private string GetDeviceName(int machine) => FormatInvariant($"wsn{_number:x}-{machine}");

    private string GetNamespaceName(int machine) => FormatInvariant($"wsm-{_number:x}-{machine}");

    /// <summary>Returns one of sixteen addresses in 198.18.0.0/15, which is reserved for tests (RFC 2544).</summary>
    private IPAddress GetHostAddress(int host)
    {
        var number = (_number % 0x2000 * 16) + host;
        return new IPAddress([198, (byte)(18 + (number >> 16)), (byte)(number >> 8), (byte)number]);
    }

    private static string FormatInvariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static async Task RunIpAsync(params string[] arguments) =>
        (await RunResult.RunAsync("ip", arguments)).Succeeded();
}
