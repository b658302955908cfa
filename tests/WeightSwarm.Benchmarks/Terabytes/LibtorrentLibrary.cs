using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Terabytes;

/// <summary>A plain libtorrent process (see libtorrent_library.py). It runs one command at a time.</summary>
internal sealed class LibtorrentLibrary(PeerProcess process, int port, string downloads) : IAsyncDisposable
{
    public PeerProcess Process => process;
    public int Port => port;

    /// <summary>Starts a session that downloads into a new folder below <paramref name="root"/>.</summary>
    public static Task<LibtorrentLibrary> StartAsync(string root) =>
        AttachAsync(new PeerProcess("/usr/bin/python3", GetScriptPath()), root);

    /// <summary>Starts a session with default network settings in a named network namespace.</summary>
    public static Task<LibtorrentLibrary> StartInNamespaceAsync(string name, string root, string dhtNode) =>
        AttachAsync(
            new PeerProcess("/usr/sbin/ip", "netns", "exec", name, "/usr/bin/python3", GetScriptPath(), dhtNode), root);

    /// <summary>Seeds the models from their folders without hashing. Returns when all can be served.</summary>
    public async Task SeedAsync(IReadOnlyList<PlantedModel> models)
    {
        var complete = await RunAsync<int>(
            new { Command = "seed", Models = models.Select(model => new[] { model.Torrent, model.Folder }) });
        if (complete != models.Count)
            throw new InvalidOperationException($"libtorrent seeds only {complete} of {models.Count} models");
    }

    /// <summary>
    /// Asks the peer at a port for the first piece of each model, and removes each torrent afterwards. Returns the
    /// seconds from connecting to having the piece, for each model that was served before the overall timeout.
    /// </summary>
    public Task<double[]> AskAsync(IEnumerable<PlantedModel> models, int peer, int parallel, TimeSpan timeout) =>
        FetchAsync(models, peer, pieces: 1, parallel, keep: false, timeout);

    /// <summary>Fetches the first slice of each model in turn from the peer at a port, and keeps seeding it.</summary>
    public async Task FetchFirstSlicesAsync(IReadOnlyList<PlantedModel> models, int peer, TimeSpan timeout)
    {
        var fetched = await FetchAsync(models, peer, models[0].Entry.PiecesPerSlice, parallel: 1, keep: true, timeout);
        if (fetched.Length < models.Count)
            throw new TimeoutException(
                $"libtorrent fetched {fetched.Length} of {models.Count} parts in {timeout.TotalSeconds} s (--cut)");
    }

    public ValueTask DisposeAsync() => process.DisposeAsync();

    private static async Task<LibtorrentLibrary> AttachAsync(PeerProcess process, string root)
    {
        var port = int.Parse((await process.WaitForLineAsync("port")).Split(' ')[1], CultureInfo.InvariantCulture);
        return new LibtorrentLibrary(process, port, Path.Combine(root, $"libtorrent-{Guid.NewGuid():N}"));
    }

    private Task<double[]> FetchAsync(
        IEnumerable<PlantedModel> models, int peer, int pieces, int parallel, bool keep, TimeSpan timeout) =>
        RunAsync<double[]>(new
        {
            Command = "fetch",
            Torrents = models.Select(model => model.Torrent),
            Folder = downloads,
            Port = peer,
            Pieces = pieces,
            Parallel = parallel,
            Keep = keep,
            Timeout = timeout.TotalSeconds,
        });

    private async Task<T> RunAsync<T>(object command)
    {
        var skip = process.LineCount;
        process.WriteLine(JsonSerializer.Serialize(command, JsonSerializerOptions.Web));
        return JsonSerializer.Deserialize<T>((await process.WaitForLineAsync("done ", skip))["done ".Length..])!;
    }

    private static string GetScriptPath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "libtorrent_library.py");
}
