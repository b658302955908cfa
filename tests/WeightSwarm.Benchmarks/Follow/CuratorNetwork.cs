using System.Diagnostics;
using System.Text.Json;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Follow;

/// <summary>The time until a whole lab was catalogued, and the bytes that all curators fetched for that.</summary>
internal sealed record Backfill(int Curators, double Seconds, long FetchedBytes);

/// <summary>Real daemons that curate one network. Each has its own throttled mock hub with the same lab.</summary>
internal sealed class CuratorNetwork(string work, List<HubRepository> models) : IAsyncDisposable
{
    private static readonly TimeSpan _latency = TimeSpan.FromMilliseconds(20), _poll = TimeSpan.FromSeconds(1);

    private readonly string _donations = Path.Combine(work, $"donations-{Guid.NewGuid():N}");

    // Keep the name short: the control socket's path length is limited.
    private readonly string _states = Directory.CreateTempSubdirectory("wsb-").FullName;
    private readonly List<DaemonProcess> _daemons = [];
    private readonly List<(HubUnderTest Hub, ThrottledHub Line)> _hubs = [];

    /// <summary>Starts the daemons and their hubs. The first daemon is the founder.</summary>
    public async Task StartAsync(int curators, string pace, double bytesPerSecond, long donatedBytes)
    {
        for (var node = 0; node < curators; node++)
        {
            var line = new ThrottledHub(models, bytesPerSecond, _latency);
            _hubs.Add((await HubUnderTest.StartAsync([.. models]), line));
            _hubs[node].Hub.Misbehave = line.HandleAsync;
            _daemons.Add((await DaemonProcess.StartAsync(GetState(node))).Daemon);
            // With one copy, no model is sent from one curator to another.
            if (node == 0) Ask(0, "network", "create", "bench", "--copies", "1", "--domains", "node", "--pace", pace);
            else await AddCuratorAsync(node);
            var donation = Directory.CreateDirectory(Path.Combine(_donations, $"{node}")).FullName;
            Ask(node, "donate", $"{donatedBytes / 1_000_000 + models.Count * 10}MB", donation);
        }
        for (var node = 0; node < curators; node++)
            await WaitAsync(() => Ask(node, "status").GetProperty("nodes_online").GetInt32() >= curators - 1);
    }

    /// <summary>Has every curator follow the lab, and waits until the founder's catalogue has all of it.</summary>
    public async Task<Backfill> FollowAsync(TimeSpan timeLimit)
    {
        var clock = Stopwatch.StartNew();
        foreach (var (node, (hub, _)) in _hubs.Index()) Ask(node, "follow", MockLab.Name, "--hub", hub.Url, "--yes");
        await foreach (var _ in Pause.Every(_poll, CancellationToken.None))
        {
            var rule = (await _daemons[0].Control.FollowRulesAsync(new())).Rules[0];
            if (rule.Preserved == models.Count) break;
            if (rule.Skipped > 0 || clock.Elapsed > timeLimit)
                throw new InvalidOperationException($"the backfill did not finish: {rule}\n{_daemons[0].Process.Tail}");
        }
        return new(_daemons.Count, clock.Elapsed.TotalSeconds, _hubs.Sum(one => one.Line.SentBytes));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var daemon in _daemons) await daemon.DisposeAsync();
        foreach (var (hub, _) in _hubs) await hub.DisposeAsync();
        foreach (var folder in new[] { _states, _donations }.Where(Directory.Exists))
            Directory.Delete(folder, recursive: true);
    }

    private async Task AddCuratorAsync(int node)
    {
        Ask(node, "network", "join", Ask(0, "invite").GetProperty("invite").GetString()!);
        await WaitAsync(() => Ask(0, "status").GetProperty("nodes_online").GetInt32() >= node
            && Ask(node, "status").GetProperty("network").GetProperty("charter_known").GetBoolean());
        Ask(0, "network", "curator", "add", Ask(node, "status").GetProperty("node_id").GetString()!);
        await WaitAsync(() => Ask(node, "network", "curator", "list").GetProperty("curators").EnumerateArray()
            .Any(curator => curator.GetProperty("self").GetBoolean()));
    }

    private static async Task WaitAsync(Func<bool> isDone)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        await foreach (var _ in Pause.Every(_poll, timeout.Token))
            if (isDone()) return;
    }

    private string GetState(int node) => Path.Combine(_states, $"{node}");

    private JsonElement Ask(int node, params string[] command) => JsonElement.Parse(
        Command.GetOutput(DaemonProcess.Executable, ["--state", GetState(node), "--json", .. command]));
}
