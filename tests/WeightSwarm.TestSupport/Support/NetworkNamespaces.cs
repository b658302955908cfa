using System.Diagnostics;

namespace WeightSwarm.Tests.Support;

/// <summary>
/// Builds a network of named machines, each a network namespace with no link to the host. Needs root. The namespaces'
/// names include the process id, so leftovers of a killed run do not block the next one.
/// </summary>
internal sealed class NetworkNamespaces : IAsyncDisposable
{
    private static readonly TimeSpan _deadline = TimeSpan.FromMinutes(2);
    private static int _count;

    private readonly string _prefix = $"wsn-{Environment.ProcessId:x}-{Interlocked.Increment(ref _count)}";
    private readonly List<string> _machines = [];

    public bool Contains(string machine) => _machines.Contains(machine);

    public string GetNamespace(string machine) => $"{_prefix}-{machine}";

    /// <summary>Returns the prefix that runs a command on a machine.</summary>
    public string[] GetWrapper(string machine) => ["ip", "netns", "exec", GetNamespace(machine)];

    /// <summary>Adds a machine that has only loopback.</summary>
    public async Task AddMachineAsync(string machine)
    {
        await RunIpAsync(["netns", "add", GetNamespace(machine)]);
        _machines.Add(machine);
        await RunAsync(machine, "ip link set lo up");
    }

    /// <summary>Adds a machine that has only loopback, and forwards IPv4 once it has links.</summary>
    public async Task AddRouterAsync(string machine)
    {
        await AddMachineAsync(machine);
        await RunAsync(machine, "echo 1 >/proc/sys/net/ipv4/ip_forward");
    }

    /// <summary>
    /// Links two machines, without addresses. The machine's interface is "wan". The upstream one is named after the
    /// machine, whose name must therefore have at most 15 bytes.
    /// </summary>
    public Task LinkAsync(string upstream, string machine) => RunAsync(upstream, $"""
        ip link add name {machine} type veth peer name wan netns {GetNamespace(machine)}
        ip link set dev {machine} up
        ip -n {GetNamespace(machine)} link set wan up
        """);

    /// <summary>Gives a linked machine the address SUBNET.2/24, and a default route through SUBNET.1.</summary>
    public Task AssignSubnetAsync(string upstream, string machine, string subnet) => RunAsync(machine, $"""
        ip -n {GetNamespace(upstream)} addr add {subnet}.1/24 dev {machine}
        ip addr add {subnet}.2/24 dev wan
        ip route replace default via {subnet}.1
        """);

    /// <summary>
    /// Makes a router translate addresses and drop incoming connections. A symmetric one picks a random outside port
    /// for each destination. Port forwarding rules belong in the chain "forwarded".
    /// </summary>
    public Task EnableNatAsync(string router, bool symmetric) => RunAsync(router, $$"""
        nft 'table ip home {
          chain out {
            type nat hook postrouting priority 100; oifname wan masquerade {{(symmetric ? "fully-random" : "")}};
          }
          chain forwarded { type nat hook prerouting priority -100; }
          chain own { type filter hook input priority 0; iifname wan ct state new drop; }
        }'
        """);

    /// <summary>Runs a shell script on a machine and returns its output. Throws if a command fails.</summary>
    public Task<string> RunAsync(string machine, string script) =>
        RunIpAsync(["netns", "exec", GetNamespace(machine), "sh", "-ec", script]);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var machine in _machines)
            await RunIpAsync(["netns", "del", GetNamespace(machine)], mayFail: true);
    }

    private static async Task<string> RunIpAsync(string[] arguments, bool mayFail = false)
    {
        using var process = Prerequisites.Start(new ProcessStartInfo("ip", arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        });
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        var command = $"ip {string.Join(' ', arguments)}";
        try
        {
            await process.WaitForExitAsync().WaitAsync(_deadline);
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            Assert.Fail($"'{command}' did not exit within {_deadline.TotalSeconds:0} s");
        }
        var message = await error;
        Assert.True(mayFail || process.ExitCode == 0, $"'{command}' exited with {process.ExitCode}: {message}");
        return await output;
    }
}
