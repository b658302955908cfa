using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Headers;
using System.Text.Json;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Benchmarks.Terabytes;

/// <summary>The cost of one start.</summary>
/// <param name="AnswerSeconds">Time until <c>status</c> first succeeds.</param>
/// <param name="CpuSeconds">The daemon's CPU time once it holds all its models and has settled.</param>
internal sealed record StartCost(double AnswerSeconds, double CpuSeconds);

/// <summary>A node with a donation, whose daemon is stopped to plant models and then started again.</summary>
/// <param name="state">The state folder. The donation is created beside it.</param>
/// <param name="timeout">The longest wait for a start or a fetch.</param>
internal sealed class BenchNode(string state, TimeSpan timeout) : IAsyncDisposable
{
    // Planted models come on top of this.
    private const long DonationBytes = 20_000_000_000;

    private static readonly TimeSpan _fetchPollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _metadataPollInterval = TimeSpan.FromSeconds(5);

    private readonly List<PlantedModel> _models = [];
    private string? _founderState;
    private DaemonProcess? _daemon;
    private long _emptyStateBytes;
    private double _earlierCpuSeconds;
    private int _earlierBans;

    public IReadOnlyList<PlantedModel> Models => _models;
    public long PlantedBytes => _models.Sum(model => model.Entry.Bytes);
    public PeerProcess Process => Daemon.Process;

    /// <summary>The CPU time of all runs of the daemon, except for their shutdowns.</summary>
    public double CpuSeconds => _earlierCpuSeconds + (_daemon?.Process.GetCpuSeconds() ?? 0);

    /// <summary>The BitTorrent port of the running daemon.</summary>
    public int Port => (int)GetStatus().Ports.Torrent;

    private string FounderState => _founderState ?? state;
    private DaemonProcess Daemon => _daemon ?? throw new InvalidOperationException($"no daemon runs on {state}");

    /// <summary>Starts the daemon in a new network. It keeps one copy, so no node fetches unless asked to.</summary>
    public async Task CreateNetworkAsync(string pace = "real")
    {
        await StartAsync();
        Run("network", "create", "bench", "--copies", "1", "--domains", "node", "--pace", pace);
        Donate();
    }

    /// <summary>Starts the daemon and joins the network of a running founder.</summary>
    public async Task JoinAsync(BenchNode founder)
    {
        await StartAsync();
        _founderState = founder.FounderState;
        Run("network", "join", (await founder.Daemon.Control.InviteAsync(new InviteRequest())).Invite);
        Donate();
    }

    /// <summary>Stops the daemon and adds models to the catalogue and to its donation.</summary>
    public async Task PlantAsync(IEnumerable<SparseModel> models, FileOrigin? origin, bool areCatalogued = false)
    {
        await StopAsync();
        if (_models.Count == 0) _emptyStateBytes = MeasureStateBytes();
        _models.AddRange(ModelPlanter.Plant(
            state, areCatalogued ? null : FounderState, models, origin is null ? null : origin.GetUrl));
    }

    /// <summary>Starts or restarts the daemon. Returns when it holds all planted bytes and has settled.</summary>
    public async Task<StartCost> StartAsync()
    {
        await StopAsync();
        var watch = Stopwatch.StartNew();
        _daemon = DaemonProcess.Launch(state, "--local-origins");
        long? held;
        while ((held = ReadHeldBytes()) is null)
        {
            CheckProgress(watch, "does not answer");
            await Pause.BetweenPollsAsync();
        }
        var answerSeconds = watch.Elapsed.TotalSeconds;
        // Ask again only when the daemon is quiet, because each answer adds to the CPU time being measured.
        for (; (held ?? 0) < PlantedBytes; held = ReadHeldBytes())
        {
            CheckProgress(watch, $"holds {held} of {PlantedBytes} bytes");
            await Process.WaitUntilSettledAsync(timeout);
        }
        if (_models.Count > 0) await Process.WaitUntilSettledAsync(timeout);
        return new StartCost(answerSeconds, Process.GetCpuSeconds());
    }

    /// <summary>As <see cref="StartAsync"/>, but also waits until every model has its recovery metadata.</summary>
    public async Task<StartCost> StartAfterPlantingAsync()
    {
        var (start, watch) = (await StartAsync(), Stopwatch.StartNew());
        // A daemon that waits for its disk seems to have settled, and would leave this work to its next start.
        while (CountDescribed() < _models.Count)
        {
            CheckProgress(watch, "has not written all recovery metadata");
            await Pause.WhileMeasuringAsync(_metadataPollInterval);
        }
        return start with { CpuSeconds = Process.GetCpuSeconds() };
    }

    /// <summary>Replaces the state folder with a backup of the keys, and starts as after a dead system disk.</summary>
    public async Task RecoverAsync()
    {
        Run("keys", "backup", $"{state}-backup");
        _earlierBans = await StopAndCountBansAsync();
        Directory.Delete(state, recursive: true);
        Run("keys", "restore", $"{state}-backup", "--replace");
        await StartAsync();
    }

    /// <summary>Counts the peers that the node has banned, from its database, which keeps bans for a day.</summary>
    public async Task<int> StopAndCountBansAsync()
    {
        await StopAsync();
        if (!Directory.Exists(state)) return _earlierBans;
        using var database = Database.Open(Path.Combine(state, NodeStore.DatabaseName));
        return _earlierBans + database.Read(session => session.Query("SELECT 1 FROM ban", _ => 1)).Count;
    }

    /// <summary>Counts the models of which <c>health</c> counts exactly so many copies.</summary>
    public int CountModels(int copies) =>
        Daemon.Control.Health(new HealthRequest()).Models.Count(model => model.Counted == copies);

    public int CountConnected() => Daemon.Control.Peers(new PeersRequest()).Peers.Count(peer => peer.Connected);

    public int CountLogLines(string text) =>
        _daemon?.Process.Lines.Count(line => line.Contains(text, StringComparison.Ordinal)) ?? 0;

    public void Drain() => Run("drain");

    /// <summary>Makes the daemon fetch the first slice of each model in turn, by reading from its endpoint.</summary>
    public async Task FetchFirstSlicesAsync(IEnumerable<PlantedModel> models)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = timeout };
        http.DefaultRequestHeaders.Range = new RangeHeaderValue(0, 0);
        foreach (var name in models.Select(model => model.Entry.Model))
        {
            var (port, before, watch) = (GetStatus().Ports.Http, CountStoredSlices(), Stopwatch.StartNew());
            var url = $"http://127.0.0.1:{port}/{name}/resolve/main/{SparseModel.GetFileName(0)}";
            // Requests fail until gossip has delivered the model's entry and its holder.
            while (CountStoredSlices() <= before)
            {
                using var response = await http.GetAsync(url);
                CheckProgress(watch, $"has no part of {name} (HTTP status {response.StatusCode})");
                await Pause.WhileMeasuringAsync(_fetchPollInterval);
            }
        }
    }

    /// <summary>Returns the mean CPU seconds that a command costs, in the daemon and in the command itself.</summary>
    public double MeasureCommand(string command, int rounds)
    {
        var daemonBefore = Process.GetCpuSeconds();
        var own = Enumerable.Range(0, rounds).Sum(
            _ => Command.Measure(DaemonProcess.Executable, ["--state", state, .. command.Split(' ')]).CpuSeconds);
        return (own + Process.GetCpuSeconds() - daemonBefore) / rounds;
    }

    /// <summary>Stops the daemon and returns the disk space, in bytes, that models added to its state folder.</summary>
    public async Task<long> MeasureStateGrowthAsync()
    {
        await StopAsync();
        return MeasureStateBytes() - _emptyStateBytes;
    }

    public ValueTask DisposeAsync() => _daemon?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task StopAsync()
    {
        if (_daemon is null) return;
        _earlierCpuSeconds = CpuSeconds;
        await _daemon.StopAsync();
        await _daemon.DisposeAsync();
        _daemon = null;
    }

    private void Donate() => Run("donate", $"{DonationBytes}", $"{state}-donation");

    private void Run(params string[] arguments) =>
        Command.GetOutput(DaemonProcess.Executable, ["--state", state, .. arguments]);

    private StatusReply GetStatus() => Daemon.Control.Status(new StatusRequest());

    private long CountStoredSlices() => Daemon.Control.Donations(new DonationsRequest()).Donations
        .Sum(donation => donation.SlicesHeld);

    /// <summary>Returns the bytes that <c>status</c> reports as held, or null if the command fails.</summary>
    private long? ReadHeldBytes() =>
        Command.TryGetOutput(DaemonProcess.Executable, "--state", state, "--json", "status") is { } json
            ? JsonSerializer.Deserialize<JsonElement>(json).GetProperty("bytes_held").GetInt64() : null;

    private long MeasureStateBytes() => long.Parse(
        Command.GetOutput("du", "--summarize", "--block-size=1", state).Split('\t')[0], CultureInfo.InvariantCulture);

    private int CountDescribed() =>
        Directory.EnumerateFiles($"{state}-donation", "signed-entry.pb", SearchOption.AllDirectories).Count();

    private void CheckProgress(Stopwatch watch, string problem)
    {
        if (Process.HasExited) throw new InvalidOperationException($"the daemon on {state} exited: {Process.Tail}");
        if (watch.Elapsed > timeout)
            throw new TimeoutException(
                $"after {timeout.TotalSeconds} s (--cut) the daemon on {state} {problem}: {Process.Tail}");
    }
}
