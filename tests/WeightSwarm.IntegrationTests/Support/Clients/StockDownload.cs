using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support.Clients;

/// <summary>A download by a stock client on its own machine, with default encryption and transports.</summary>
/// <param name="wrapper">The prefix that runs a command on that machine.</param>
/// <param name="home">A new folder for the client's settings and files.</param>
/// <param name="dht">The DHT to join; null for none.</param>
internal sealed class StockDownload(string[] wrapper, string home, StockDht? dht) : IAsyncDisposable
{
    private readonly string _dhtNode = dht?.Addresses[0] ?? "127.0.0.1";
    private readonly string _target = Directory.CreateDirectory(Path.Combine(home, "downloads")).FullName;
    private IAsyncDisposable? _client;

    /// <summary>Starts a client with a magnet link or the path of a .torrent.</summary>
    public async Task StartAsync(string client, string source)
    {
        if (client == "qbittorrent")
        {
            var started = await QBittorrent.StartAsync(wrapper, home, _target, _dhtNode);
            _client = started;
            await started.AddAsync(source);
        }
        else _client = ExternalProgram.Start(wrapper[0], [.. wrapper[1..], .. PrepareCommand(client, source)]);
    }

    /// <summary>Waits until the client has written any of the model's data.</summary>
    public Task WaitForDataAsync() => Eventually.True(
        () => Directory.EnumerateDirectories(_target).SelectMany(Directory.EnumerateFiles).Any(HasData),
        TimeSpan.FromSeconds(120), () => $"{_target} has no data. {GetOutput()}");

    /// <summary>Waits until the client has an identical copy of each file. Clients may skip empty files.</summary>
    public Task WaitForFilesAsync(string model)
    {
        return Eventually.True(
            () => FindMissing() is null, TimeSpan.FromSeconds(120),
            () => $"{FindMissing()} is missing from {_target}. {GetOutput()}");

        string? FindMissing() => Directory.EnumerateFiles(model, "*", SearchOption.AllDirectories)
            .FirstOrDefault(file => new FileInfo(file).Length > 0 && !HasCopy(file, Path.GetRelativePath(model, file)));
    }

    public ValueTask DisposeAsync() => _client?.DisposeAsync() ?? ValueTask.CompletedTask;

    private string GetOutput() => string.Join('\n', (_client as ExternalProgram)?.Output.Split('\n').Distinct() ?? []);

    private static bool HasData(string file)
    {
        try
        {
            return File.ReadAllBytes(file).AsSpan().ContainsAnyExcept((byte)0);
        }
        catch (FileNotFoundException)
        {
            // Transmission renames a file when it is complete.
            return false;
        }
    }

    private bool HasCopy(string file, string path) => Directory.EnumerateDirectories(_target)
        .Select(folder => Path.Combine(folder, path))
        .Any(copy => File.Exists(copy) && ModelFolder.ComputeSha256(copy) == ModelFolder.ComputeSha256(file));

    private string[] PrepareCommand(string client, string source)
    {
        switch (client)
        {
            case "aria2":
                return
                [
                    "aria2c", "--no-conf", "--seed-time=0", $"--dht-entry-point={_dhtNode}:{StockDht.Port}",
                    $"--dht-file-path={home}/dht.dat", $"--dir={_target}", source,
                ];
            case "rtorrent":
                File.WriteAllText(Path.Combine(home, "rtorrent.rc"), $"""
                    system.daemon.set = true
                    directory.default.set = {_target}
                    session.path.set = {home}
                    dht.mode.set = on
                    schedule2 = bootstrap, 0, 0, "dht.add_node={_dhtNode}:{StockDht.Port}"

                    """);
                return ["rtorrent", "-n", "-o", $"import={home}/rtorrent.rc", source];
            case "transmission":
                dht?.SaveForTransmission(home);
                return ["transmission-cli", "-M", "-g", home, "-w", _target, source];
            default:
                throw new ArgumentException($"unknown client '{client}'", nameof(client));
        }
    }
}
