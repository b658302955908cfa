using System.Text.Json;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Benchmarks.Terabytes;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Dht;

/// <summary>The daemon or a stock libtorrent, which seeds models in its own home with forwarded ports.</summary>
internal sealed class Holder : IAsyncDisposable
{
    private const int StockPort = 6881;

    private readonly string _machine, _folder;
    private List<PlantedModel> _planted = [];
    private DaemonProcess? _daemon;
    private LibtorrentLibrary? _stock;

    public Holder(HolderPlan plan, IReadOnlyList<SparseModel> models, ShapedInternet internet, int site, string work)
    {
        (Plan, Models, Router) = (plan, models, new RouterMeter(internet, site));
        int[] ports = plan.IsStock ? [StockPort] : [DaemonOptions.DefaultGossipPort, DaemonOptions.DefaultTorrentPort];
        _machine = internet.AddForwardedHome(site, ports, plan.HasIPv6);
        _folder = Directory.CreateDirectory(Path.Combine(work, $"{site}")).FullName;
        var address = ShapedInternet.GetServerAddress(site);
        Addresses = plan.HasIPv6 ? [address, ShapedInternet.GetHomeIPv6Address(site)] : [address];
    }

    public HolderPlan Plan { get; }
    public IReadOnlyList<SparseModel> Models { get; }
    public RouterMeter Router { get; }

    /// <summary>The addresses that the DHT sees.</summary>
    public IReadOnlyList<string> Addresses { get; }

    public PeerProcess Process =>
        _daemon?.Process ?? _stock?.Process ?? throw new InvalidOperationException($"{Plan.Name} is not started");

    private string State => Path.Combine(_folder, "s");

    /// <summary>Stores the models, without any traffic on the router.</summary>
    public async Task PrepareAsync()
    {
        var data = Directory.CreateDirectory(Path.Combine(_folder, "data")).FullName;
        if (Plan.IsStock)
        {
            _planted = [.. Models.Select(model => WriteTorrent(model, data))];
            return;
        }
        await using (var empty = await DaemonProcess.StartInNamespaceAsync(_machine, State, "--listen", "127.0.0.1"))
        {
            Ask("network", "create", "bench", "--copies", "1");
            Ask("donate", "1GB", data);
            await empty.StopAsync();
        }
        var origins = Models.ToDictionary(model => model.TorrentName, model => model.Entry.Origin);
        ModelPlanter.Plant(State, State, Models, folder => origins[Path.GetFileName(folder)]);
    }

    public async Task StartAsync()
    {
        if (Plan.IsStock)
        {
            _stock = await LibtorrentLibrary.StartInNamespaceAsync(_machine, _folder, DhtModel.Bootstrap);
            await _stock.SeedAsync(_planted);
            return;
        }
        var config = Path.Combine(_folder, "config.toml");
        await File.WriteAllTextAsync(config, Plan.IsUnlimited ? "[limits]\ndht = \"unlimited\"\n" : "");
        _daemon = await DaemonProcess.StartInNamespaceAsync(
            _machine, State, "--dht-node", DhtModel.Bootstrap, "--config", config);
    }

    /// <summary>Returns the daemon's own counts of models, each null if it reports none.</summary>
    public (int? Announced, int? NotAnnounced) ReadStatus()
    {
        if (Plan.IsStock) return (null, null);
        var status = JsonSerializer.Deserialize<JsonElement>(Ask("status"));
        return (Read("models_announced"), Read("models_not_announced"));

        int? Read(string name) =>
            status.TryGetProperty("reach", out var reach) && reach.ValueKind == JsonValueKind.Object
            && reach.TryGetProperty(name, out var count) && count.ValueKind == JsonValueKind.Number
                ? count.GetInt32() : null;
    }

    public async ValueTask DisposeAsync()
    {
        if (_daemon is not null) await _daemon.DisposeAsync();
        if (_stock is not null) await _stock.DisposeAsync();
    }

    private static PlantedModel WriteTorrent(SparseModel model, string folder)
    {
        var torrent = Path.Combine(folder, $"{model.TorrentName}.torrent");
        model.WriteFiles(folder);
        File.WriteAllBytes(torrent, model.Torrent);
        return new PlantedModel(model.Entry, torrent, folder);
    }

    private string Ask(params string[] command) =>
        Command.GetOutput(DaemonProcess.Executable, ["--state", State, "--json", .. command]);
}
