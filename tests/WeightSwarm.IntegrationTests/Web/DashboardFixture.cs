using Microsoft.Data.Sqlite;
using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>
/// A browser and a network shared by the dashboard tests. The network has many problems: a model with one copy left, a
/// dead node, a full disk, a missing volume, and names that contain HTML.
/// </summary>
public sealed class DashboardFixture : IAsyncLifetime
{
    internal const string Hostile = "<img src=x onerror=alert(1)>";
    internal const string UnderReplicated = "openlab/atlas-7b", LastCopy = "museum/first-words",
        Safe = "openlab/sparrow";

    private readonly Swarm _swarm = new();
    private readonly TmpfsVolume _disk = new(16 * ModelFolder.MiB);
    private Browser? _browser;

    /// <summary>The node whose dashboard is tested.</summary>
    internal DaemonProcess Node => _swarm[0];

    /// <summary>Info-hashes by name.</summary>
    internal Dictionary<string, string> Models { get; } = [];

    /// <summary>A folder that only one test donates.</summary>
    internal string Spare => _swarm.At("spare");

    /// <summary>Text replacements for screenshots.</summary>
    internal Dictionary<string, string> ScreenshotReplacements => new()
    {
        [$": {Hostile}"] = "",
        [$" {Hostile}"] = "",
        [Hostile] = "Porto",
        [_swarm.At()] = "/media",
        [_disk.Folder] = "/srv",
    };

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        var browser = Browser.StartAsync();
        await _swarm.AddNodesAsync(4);
        await Node.AskAsync(
            "network", "create", $"Friends {Hostile}", "--copies", "3", "--pace", "drill", "--domains", "node",
            "--slice", "1MiB");
        await _swarm.JoinAsync(_swarm.Nodes.Skip(1));
        foreach (var (node, name) in _swarm.Nodes.Zip(["attic-nas", "office-rack", "garage-pi", "old-laptop"]))
            await node.AskAsync("labels", "set", "--name", name);
        (string Site, string Country)[] places = [("Ghent", "BE"), ("Oslo", "NO"), (Hostile, "PT")];
        for (var node = 1; node <= places.Length; node++)
        {
            await _swarm[node].AskAsync(
                "labels", "set", "--site", places[node - 1].Site, "--country", places[node - 1].Country);
            await _swarm[node].AskAsync("decline", "--name", "museum/*", "--reason", Hostile);
            await _swarm.DonateAsync(node, "100MB");
        }
        await Node.AskAsync("donate", "10MB", _disk.At("full"));
        await Node.AskAsync("donate", "50MB", _swarm.At("usb"));
        await AddAsync(UnderReplicated, seed: 1, shards: 7, "--copies", "4");
        await AddAsync(Safe, seed: 2, shards: 2);
        await AddAsync(LastCopy, seed: 3, shards: 3);
        await _swarm.WaitForCopiesAsync(Node, UnderReplicated, 4);
        await _swarm.WaitForCopiesAsync(Node, Safe, 3);
        Directory.Move(_swarm.At("usb"), _swarm.At("aside"));
        var freeBytes = (int)new DriveInfo(_disk.Folder).AvailableFreeSpace;
        ModelFolder.Write(_disk.Folder, "owners.bin", freeBytes - 100_000, seed: 4);
        await _swarm[3].KillAsync();
        // The last problem appears once the dead node is considered lost.
        string[] diagnostics = ["donation-away", "disk-full", "model-at-risk", "no-spare-node"];
        await _swarm.UntilAsync(
            async () =>
            {
                var status = await Node.AskAsync("status");
                var found = status.GetProperty("troubles").EnumerateArray()
                    .Select(diagnostic => diagnostic.GetProperty("name").GetString());
                return !diagnostics.Except(found).Any() && status.GetProperty("nodes_online").GetInt32() == 2;
            },
            $"the problems {string.Join(", ", diagnostics)}", LastCopy);
        InsertHistory(UnderReplicated, (350, 1), (341, 3), (200, 4), (120, 3), (112, 4), (31, 2), (19, 4));
        _browser = await browser;
    }

    /// <summary>Opens a dashboard page. An empty path opens the owner's login link.</summary>
    internal async Task<Tab> OpenAsync(string path, DisplayProfile display)
    {
        if (path.Length == 0) return await _browser!.SignInAsync(await Node.AskAsync("open"), display);
        var tab = await _browser!.OpenAsync(new Uri($"http://127.0.0.1:{Node.HttpPort}"), display);
        await tab.NavigateAsync(path);
        return tab;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_browser is not null) await _browser.DisposeAsync();
        await _swarm.DisposeAsync();
        _disk.Dispose();
    }

    private async Task AddAsync(string name, int seed, int shards, params string[] more)
    {
        var folder = ModelFolder.Create(_swarm.At($"model{seed}"), seed, shards, ModelFolder.MiB);
        ModelFolder.Write(folder, $"{Hostile}.txt", 500, seed);
        var added = await _swarm.AddAsync(0, folder, name, more);
        Models[name] = added.GetProperty("model").GetProperty("info_hash_v2").GetString()!;
    }

    /// <summary>
    /// Inserts a year of copy count history for a model, with one row per month as the daemon writes it.
    /// </summary>
    private void InsertHistory(string model, params (int DaysAgo, int Copies)[] past)
    {
        using var database = new SqliteConnection(
            $"Data Source={Path.Combine(Node.State, NodeStore.DatabaseName)};Pooling=False");
        database.Open();
        for (var change = 0; change < past.Length; change++)
        {
            var next = change + 1 < past.Length ? past[change + 1].DaysAgo : 0;
            for (var daysAgo = past[change].DaysAgo; daysAgo > next; daysAgo -= 30)
            {
                using var command = database.CreateCommand();
                command.CommandText = "INSERT INTO copy_count VALUES ($model, $since, $copies)";
                command.Parameters.AddWithValue("$model", Convert.FromHexString(Models[model]));
                command.Parameters.AddWithValue(
                    "$since", DateTimeOffset.UtcNow.AddDays(-daysAgo).ToUnixTimeMilliseconds());
                command.Parameters.AddWithValue("$copies", past[change].Copies);
                command.ExecuteNonQuery();
            }
        }
    }
}
