using System.Globalization;
using System.Text.Json;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>A network of daemons on loopback, in a temporary folder. Uses drill timings by default.</summary>
internal sealed class Swarm : IAsyncDisposable
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(90);

    // With shorter pauses, the queries of waiting tests take the processors from the daemons.
    private static readonly TimeSpan _maxPollInterval = TimeSpan.FromMilliseconds(500);

    private readonly WorkFolder _folder = new();
    private readonly List<DaemonProcess> _nodes = [];

    public IReadOnlyList<DaemonProcess> Nodes => _nodes;

    public DaemonProcess this[int node] => _nodes[node];

    /// <summary>A path inside the temporary folder.</summary>
    public string At(params string[] names) => _folder.At(names);

    /// <summary>The folder that a node donates.</summary>
    public string GetDonation(int node) => At($"donation{node}");

    /// <summary>
    /// Starts daemons. The first creates the network and the others join it. Returns when they see each other.
    /// </summary>
    public static async Task<Swarm> StartAsync(
        int nodes, int copies = 3, string slice = "1MiB", string domains = "node", DaemonStart? start = null,
        string timings = "drill")
    {
        var swarm = new Swarm();
        try
        {
            await swarm.AddNodesAsync(nodes, start);
            await swarm[0].AskAsync(
                "network", "create", "test", "--copies", Format(copies), "--pace", timings, "--domains", domains,
                "--slice", slice);
            await swarm.JoinAsync(swarm._nodes.Skip(1));
            return swarm;
        }
        catch
        {
            await swarm.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts more daemons that do not join a network.</summary>
    public async Task AddNodesAsync(int count, DaemonStart? start = null)
    {
        var first = _nodes.Count;
        _nodes.AddRange(await Task.WhenAll(
            Enumerable.Range(first, count).Select(n => DaemonProcess.StartAsync(At($"n{n}"), start))));
    }

    /// <summary>
    /// Joins nodes to the first node's network, and waits until they and the first node see each other.
    /// </summary>
    public async Task JoinAsync(IEnumerable<DaemonProcess> nodes)
    {
        var invite = await InviteAsync();
        var joining = nodes.ToList();
        foreach (var node in joining) await node.AskAsync("network", "join", invite);
        foreach (var node in joining.Prepend(this[0]))
            await WaitForPeersAsync(node, _nodes.Count(n => n.IsRunning) - 1);
    }

    public async Task<string> InviteAsync() => (await this[0].AskAsync("invite")).GetProperty("invite").GetString()!;

    /// <summary>
    /// Waits until the node has the charter and sees at least the given number of other nodes online.
    /// </summary>
    public Task WaitForPeersAsync(DaemonProcess node, int others) => UntilAsync(
        async () =>
        {
            var status = await node.AskAsync("status");
            return status.GetProperty("nodes_online").GetInt32() >= others
                && status.GetProperty("network").GetProperty("charter_known").GetBoolean();
        },
        $"node {node.Id} to see {others} others");

    public async Task DonateAsync(int node, string size) =>
        await this[node].AskAsync("donate", size, GetDonation(node));

    /// <summary>Adds a folder on a node and returns the output of `add`.</summary>
    public Task<JsonElement> AddAsync(int node, string folder, string name, params string[] more) =>
        this[node].AskAsync(["add", folder, "--name", name, "--licence", "MIT", .. more]);

    /// <summary>Returns a node's `health` output for one model.</summary>
    public static async Task<JsonElement> GetHealthAsync(DaemonProcess node, string model) =>
        ReadHealth(await node.RunAsync("health", model));

    /// <summary>Waits until every slice has at least the given number of counted and of online copies.</summary>
    public async Task WaitForCopiesAsync(DaemonProcess node, string model, int copies)
    {
        await UntilAsync(
            async () =>
            {
                var health = await node.RunAsync("health", model);
                // The node does not know the model yet.
                if (health.ExitCode == 3) return false;
                var found = ReadHealth(health).GetProperty("copies");
                return found.GetProperty("counted").GetInt32() >= copies
                    && found.GetProperty("online").GetInt32() >= copies;
            },
            $"{copies} copies of {model}", model);
    }

    /// <summary>Returns the number of slices that a node reports holding.</summary>
    public static async Task<int> CountSlicesAsync(DaemonProcess node) =>
        (await node.AskAsync("status")).GetProperty("slices_held").GetInt32();

    /// <summary>Returns the names of the problems that a node reports.</summary>
    public async Task<IReadOnlyList<string>> GetProblemsAsync(int node) =>
    [
        .. (await this[node].AskAsync("status")).GetProperty("troubles").EnumerateArray()
            .Select(diagnostic => diagnostic.GetProperty("name").GetString()!),
    ];

    /// <summary>Waits until every daemon has settled; see <see cref="DaemonProcess.SettleAsync"/>.</summary>
    public Task SettleAsync() => Task.WhenAll(_nodes.Select(node => node.SettleAsync()));

    /// <summary>
    /// Waits for a condition, and then until the daemons have settled. The test may then assert the event's other
    /// effects on a node that has seen it. On failure, prints every node's status and log.
    /// </summary>
    public async Task UntilAsync(
        Func<Task<bool>> condition, string what, string? model = null, TimeSpan? timeout = null)
    {
        await ReportFailureAsync(Eventually.True(condition, timeout ?? _timeout, () => what, _maxPollInterval), model);
        await SettleAsync();
    }

    /// <summary>
    /// Like <see cref="UntilAsync"/>, but polls more often and leaves work in progress, for tests that interrupt or
    /// observe it.
    /// </summary>
    public Task CatchAsync(Func<Task<bool>> condition, string what, string? model = null, TimeSpan? timeout = null) =>
        ReportFailureAsync(Eventually.True(condition, timeout ?? _timeout, () => what), model);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // Together, so that one node's background error leaves no other node running.
        using (_folder) await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
    }

    private static JsonElement ReadHealth(RunResult result)
    {
        Assert.True(result.ExitCode is 0 or 10, result.ToString());
        return result.Json.GetProperty("models")[0];
    }

    private async Task ReportFailureAsync(Task waiting, string? model)
    {
        try
        {
            await waiting;
        }
        catch (Exception e)
        {
            Assert.Fail($"{e.Message}\n{await BuildReportAsync(model)}");
        }
    }

    private async Task<string> BuildReportAsync(string? model)
    {
        var report = new System.Text.StringBuilder();
        foreach (var node in _nodes)
        {
            var state = node.IsRunning ? "running" : $"exited with {node.ExitCode}";
            report.Append(CultureInfo.InvariantCulture, $"\n== {node.Id} ({state})\n");
            if (node.IsRunning)
                foreach (var command in GetReportCommands(model))
                {
                    var result = await CommandLineUnderTest.RunAsync(["--state", node.State, .. command]);
                    report.Append(CultureInfo.InvariantCulture, $"-- {command[0]}\n{result.Output}{result.Error}");
                }
            report.Append(CultureInfo.InvariantCulture, $"-- log\n{node.LogTail}\n");
        }
        return report.ToString();
    }

    private static string[][] GetReportCommands(string? model) => model is null
        ? [["status"], ["peers"]]
        : [["health", model], ["why", model], ["plan"]];

    private static string Format(int number) => number.ToString(CultureInfo.InvariantCulture);
}
