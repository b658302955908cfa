using System.Diagnostics;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Relay;

namespace WeightSwarm.Benchmarks;

/// <summary>A daemon with default options on a machine of its own.</summary>
internal sealed record Home(string Namespace, string State, DaemonProcess Daemon)
{
    public string DonationFolder => $"{State}-disk";

    public V1.StatusReply Status => Daemon.Control.Status(new V1.StatusRequest());

    /// <summary>Runs a command and returns its JSON output. Throws if it fails.</summary>
    public string Ask(params string[] command) =>
        Command.GetOutput(DaemonProcess.Executable, ["--state", State, "--json", .. command]);

    /// <summary>Runs a program on the home's machine, without this machine's proxy.</summary>
    public void Run(params string[] command) => Command.GetOutput(
        "/usr/sbin/ip", ["netns", "exec", Namespace, "env", "--ignore-environment", .. command]);
}

/// <summary>The homes of one network. The first is its founder. A wait fails after <paramref name="cut"/>.</summary>
internal sealed class HomeNetwork(ShapedInternet internet, string work, TimeSpan cut) : IAsyncDisposable
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(200);

    public List<Home> Homes { get; } = [];

    /// <summary>Starts a daemon that is in no network yet. A speed of 0 Mbit/s is unlimited.</summary>
    public async Task<Home> AddAsync(int site, int uplinkMbit = 0, int downlinkMbit = 0)
    {
        var (machine, state) = (internet.AddServer(site), Path.Combine(work, $"n{site}"));
        internet.LimitServer(site, uplinkMbit, downlinkMbit);
        Homes.Add(new Home(machine, state, await DaemonProcess.StartInNamespaceAsync(machine, state)));
        return Homes[^1];
    }

    public string Invite() => RelayBench.ReadText(Homes[0].Ask("invite"), "invite");

    /// <summary>Creates a network with default timers, and has all homes join it.</summary>
    public void Create(int copies)
    {
        Homes[0].Ask("network", "create", "bench", "--copies", $"{copies}");
        foreach (var home in Homes.Skip(1)) home.Ask("network", "join", Invite());
    }

    /// <summary>Stops all daemons, runs an action and starts them again.</summary>
    public async Task RestartAsync(Action whileStopped)
    {
        foreach (var home in Homes) await home.Daemon.StopAsync();
        whileStopped();
        foreach (var (index, home) in Homes.Index().ToList())
        {
            Homes[index] = home with { Daemon = await DaemonProcess.StartInNamespaceAsync(home.Namespace, home.State) };
            await home.Daemon.DisposeAsync();
        }
    }

    /// <summary>Polls a condition. Throws a <see cref="TimeoutException"/> with the plans if it stays false.</summary>
    public async Task WaitAsync(string what, Func<bool> isDone)
    {
        for (var waited = Stopwatch.StartNew(); !isDone(); await Pause.WhileMeasuringAsync(_pollInterval))
            if (waited.Elapsed > cut)
                throw new TimeoutException(
                    $"waited {cut.TotalSeconds} s (--cut) for {what}: " +
                    string.Concat(Homes.Select(home => home.Ask("plan"))));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var home in Homes) await home.Daemon.DisposeAsync();
    }
}
