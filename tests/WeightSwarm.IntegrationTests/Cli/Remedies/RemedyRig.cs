using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Daemons on an <see cref="OwnerMachine"/> that store one model, and the steps of a remedy test.</summary>
internal sealed partial class RemedyRig(OwnerMachine machine, string dashboardHub) : IAsyncDisposable
{
    public const string Model = "org/model", Shard = "model-00001-of-00002.bin";

    private readonly Dictionary<string, OwnerBrowser> _browsers = [];
    private string? _state;

    public OwnerMachine Machine => machine;

    public Swarm Swarm { get; private set; } = new();

    /// <summary>The daemon that has the problem.</summary>
    public DaemonProcess Node { get; private set; } = null!;

    /// <summary>The state folder that <c>doctor</c> examines; by default that of <see cref="Node"/>.</summary>
    public string State
    {
        get => _state ?? Node.State;
        set => _state = value;
    }

    /// <summary>Options for a daemon on the owner's machine.</summary>
    public DaemonStart Start => new()
    {
        Wrapper = dashboardHub.Length == 0 ? machine.UserWrapper
            : [.. machine.UserWrapper, "env", $"WEIGHTSWARM_DASHBOARD_HUB={dashboardHub}"],
    };

    /// <summary>The dashboard of the daemon on <see cref="State"/>, which must not be restarted afterwards.</summary>
    public OwnerBrowser Browser => _browsers[State] = _browsers.GetValueOrDefault(State) ?? new(Swarm, State);

    /// <summary>The folder from which the first node serves the model in place.</summary>
    public string Shared => Swarm.At("owner's models", "model");

    /// <summary>A copy of the model's files that no daemon knows.</summary>
    public string Original => Swarm.At("original");

    /// <summary>The mount point of the donated disk; empty without one.</summary>
    public string Disk { get; private set; } = "";

    /// <summary>The donated folder on <see cref="Disk"/>.</summary>
    public string Donation => Path.Combine(Disk, "donation");

    /// <summary>Starts a network whose first node, which is <see cref="Node"/>, serves the model in place.</summary>
    /// <remarks>A test whose button adds a model must name its own <paramref name="hub"/>.</remarks>
    public static async Task<RemedyRig> StartAsync(
        int nodes = 1, int copies = 1, bool isOffline = false, string hub = "")
    {
        var rig = new RemedyRig(await OwnerMachine.StartAsync(isOffline), hub);
        return await rig.PrepareAsync(async () =>
        {
            var swarm = await Swarm.StartAsync(nodes, copies, start: rig.Start);
            await rig.Swarm.DisposeAsync();
            (rig.Swarm, rig.Node) = (swarm, swarm[0]);
            foreach (var folder in new[] { rig.Shared, rig.Original })
                ModelFolder.Create(folder, seed: 1, shards: 2, ModelFolder.MiB);
            await swarm.AddAsync(0, rig.Shared, Model);
        });
    }

    /// <summary>Starts a network whose second node, which is <see cref="Node"/>, has the model on a disk.</summary>
    public static async Task<RemedyRig> StartWithDiskAsync(string hub = "")
    {
        var rig = await StartAsync(nodes: 2, copies: 2, hub: hub);
        return await rig.PrepareAsync(async () =>
        {
            (rig.Node, rig.Disk) = (rig.Swarm[1], await rig.Machine.AddDiskAsync(mebibytes: 64));
            await rig.Node.AskAsync("donate", "50MB", rig.Donation);
            await rig.Swarm.WaitUntilHeldAsync(rig.Node, Model);
        });
    }

    /// <summary>Starts another daemon, which is not in a network.</summary>
    public async Task<DaemonProcess> AddNodeAsync()
    {
        await Swarm.AddNodesAsync(1, Start);
        return Swarm.Nodes[^1];
    }

    /// <summary>Stops <see cref="Node"/> cleanly, makes a change, and starts it again.</summary>
    public async Task RestartAsync(Func<Task>? meanwhile = null, DaemonStart? start = null)
    {
        await Node.StopAsync();
        if (meanwhile is not null) await meanwhile();
        await Node.RestartAsync((start ?? Start) with { GossipPort = Node.GossipPort, TorrentPort = Node.TorrentPort });
    }

    /// <summary>Waits until <c>doctor</c> reports the problem, and returns it.</summary>
    public async Task<ReportedProblem> WaitForAsync(string name)
    {
        ReportedProblem? found = null;
        await Swarm.UntilAsync(
            async () => (found = (await DiagnoseAsync()).FirstOrDefault(problem => problem.Name == name)) is not null,
            $"doctor to report {name}");
        return found!;
    }

    /// <summary>Runs a printed command, which must succeed. Only upper-case placeholders are replaced.</summary>
    public async Task<RunResult> RunAsync(string command, params (string Placeholder, string Value)[] values)
    {
        Assert.NotEmpty(command);
        foreach (var (placeholder, value) in values)
        {
            Assert.Matches(Placeholder(), placeholder);
            var words = command.Split(' ');
            Assert.Contains(placeholder, words);
            command = string.Join(' ', words.Select(word => word == placeholder ? ShellQuoting.Quote(value) : word));
        }
        return (await machine.RunAsync(command)).Succeeded();
    }

    /// <summary>Presses a problem's button, or runs the command, which is by default its first.</summary>
    public async Task ApplyAsync(
        Surface surface, ReportedProblem problem, RemedyActionKind button, string? command = null)
    {
        if (surface == Surface.Terminal) await RunAsync(command ?? problem.Command);
        else await Browser.PressAsync(problem, button);
    }

    /// <summary>
    /// Returns the step that retries after a problem's cause is removed. Call it while the cause remains, because the
    /// daemon also retries by itself, and the button then disappears.
    /// </summary>
    public async Task<Func<Task>> PrepareRetryAsync(
        Surface surface, ReportedProblem problem, RemedyActionKind button, string? command = null)
    {
        if (surface == Surface.Terminal) return () => RunAsync(command ?? problem.Command);
        var choice = await Browser.WaitForButtonAsync(problem, button);
        return async () => (await choice.PressAsync(label: ".")).Succeeded();
    }

    /// <summary>Waits until <c>doctor</c> reports no problem of this kind.</summary>
    public Task WaitUntilClearedAsync(ReportedProblem problem) => Swarm.UntilAsync(
        async () => (await DiagnoseAsync()).All(other => other.Name != problem.Name), $"{problem} to clear");

    /// <summary>Asserts that the problem clears, and that the model can be restored from one node alone.</summary>
    /// <param name="problem">The problem whose remedy was run.</param>
    /// <param name="holder">The node that must have the whole model; by default <see cref="Node"/>.</param>
    public async Task AssertResolvedAsync(ReportedProblem problem, DaemonProcess? holder = null)
    {
        await WaitUntilClearedAsync(problem);
        holder ??= Node;
        await Swarm.WaitUntilHeldAsync(holder, Model);
        foreach (var other in Swarm.Nodes.Where(node => node != holder && node.IsRunning)) await other.KillAsync();
        await holder.AssertRestoresAsync(Model, Original);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var browser in _browsers.Values) browser.Dispose();
        await Swarm.DisposeAsync();
        await machine.DisposeAsync();
    }

    /// <summary>Returns the problems that <c>doctor</c> reports.</summary>
    public async Task<IReadOnlyList<ReportedProblem>> DiagnoseAsync() =>
        ReportedProblem.ReadAll((await CommandLineUnderTest.RunAsync(["--state", State, "--json", "doctor"])).Json);

    private async Task<RemedyRig> PrepareAsync(Func<Task> prepare)
    {
        try
        {
            await prepare();
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    [GeneratedRegex("^[A-Z]+$")]
    private static partial Regex Placeholder();
}
