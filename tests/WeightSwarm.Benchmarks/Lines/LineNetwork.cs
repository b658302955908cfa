using System.Diagnostics;
using System.Text.Json;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;
using static WeightSwarm.Benchmarks.Lines.LongLines;

namespace WeightSwarm.Benchmarks.Lines;

/// <summary>Daemons with default options on <see cref="LongLines"/>: the server, the reader and some holders.</summary>
internal sealed class LineNetwork(LongLines lines, BenchFiles files, string folder) : IAsyncDisposable
{
    private const string Model = "org/model";

    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(100);

    private readonly Scratch _scratch = new(folder);
    private readonly List<DaemonProcess> _daemons = [];
    private int _ownerSite;

    /// <summary>Starts a network in which the given sites hold the model, and one more copy is wanted.</summary>
    public async Task StartAsync(IReadOnlyList<int> holders)
    {
        _ownerSite = holders[0];
        foreach (var site in holders.Append(ServerSite).Append(ReaderSite))
            _daemons.Add(await DaemonProcess.StartInNamespaceAsync(lines.GetNamespace(site), GetState(site)));
        Ask(ServerSite, "network", "create", "bench", "--copies", $"{holders.Count + 1}");
        var invite = RelayBench.ReadText(Ask(ServerSite, "invite"), "invite");
        foreach (var site in holders.Append(ReaderSite)) Ask(site, "network", "join", invite);
        foreach (var site in holders)
        {
            var id = RelayBench.ReadText(Ask(site, "status"), "node_id");
            await RelayBench.RetryAsync(() => Ask(ServerSite, "network", "curator", "add", id));
            await RelayBench.RetryAsync(
                () => Ask(site, "add", files.Folder, "--name", Model, "--licence", "MIT", "--force"));
            await RelayBench.RetryAsync(() => Ask(ReaderSite, "show", Model).Contains(id, StringComparison.Ordinal)
                ? id : throw new InvalidOperationException($"the reader does not know that {id} holds the model"));
        }
    }

    public string Ask(int site, params string[] command) =>
        Command.GetOutput(DaemonProcess.Executable, ["--state", GetState(site), "--json", .. command]);

    /// <summary>Times the whole <c>restore</c> command at the reader.</summary>
    public Task<LineFigures> RestoreAsync() => lines.TimeAsync(
        _ownerSite, files.Bytes,
        () => Task.Run(() => Ask(ReaderSite, "restore", Model, Path.Combine(_scratch.Work, "restored"))));

    /// <summary>Has the reader donate, and times its copy from the planner's decision until it is on disk.</summary>
    public async Task<LineFigures> RepairAsync()
    {
        Ask(ReaderSite, "donate", $"{2 * files.Bytes / 1_000_000_000 + 1}GB", Path.Combine(_scratch.Work, "donation"));
        var slices = Read("show", Model).GetProperty("model").GetProperty("slices").GetInt32();
        var donated = Stopwatch.GetTimestamp();
        while (Read("jobs").GetProperty("copies").GetArrayLength() == 0) await Pause.WhileMeasuringAsync(_pollInterval);
        Console.WriteLine($"       the planner decided after {Stopwatch.GetElapsedTime(donated).TotalSeconds:0} s");
        return await lines.TimeAsync(_ownerSite, files.Bytes, async () =>
        {
            while (Read("status").GetProperty("slices_held").GetInt32() < slices)
                await Pause.WhileMeasuringAsync(_pollInterval);
        });
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var daemon in _daemons) await daemon.DisposeAsync();
        _scratch.Dispose();
    }

    private JsonElement Read(params string[] command) =>
        JsonSerializer.Deserialize<JsonElement>(Ask(ReaderSite, command));

    private string GetState(int site) => Path.Combine(_scratch.Work, $"n{site}");
}
