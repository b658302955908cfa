using System.Globalization;
using System.Net;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Torrent;

namespace WeightSwarm.Benchmarks.Speed;

/// <summary>
/// Runs our engine as a peer in its own process, with the daemon's settings: TORRENT FOLDER ADDRESS seed|check|leech
/// [name=value ...]. With "seed" all pieces are declared verified, as the daemon does for a folder it has hashed. With
/// "check" the engine hashes the folder again.
/// </summary>
internal static class EnginePeer
{
    public const string CommandName = "peer";

    public static int Run(string[] arguments)
    {
        RunAsync(arguments[0], arguments[1], IPAddress.Parse(arguments[2]), arguments[3], arguments[4..])
            .GetAwaiter().GetResult();
        return 0;
    }

    private static async Task RunAsync(string torrent, string folder, IPAddress address, string role, string[] settings)
    {
        var metainfo = Metainfo.Parse(await File.ReadAllBytesAsync(torrent)).Metainfo!;
        await using var engine = new LibtorrentEngineFactory().Create(new TorrentEngineOptions
        {
            Listen = new IPEndPoint(address, 0),
            UsesInternet = !IPAddress.IsLoopback(address),
            Settings = settings,
        });
        Print($"port {engine.ListenPort}");
        var key = await engine.AddAsync(new TorrentSpec
        {
            Metainfo = metainfo.ToEngineBytes(),
            SaveFolder = folder,
            ReadOnly = role != "leech",
            VerifiedPieces = role == "seed" ? [.. Enumerable.Repeat(true, metainfo.Pieces)] : [],
        }, default);
        using var stop = new CancellationTokenSource();
        var listening = ListenAsync(engine, key, role == "leech", stop.Token);
        while (await Console.In.ReadLineAsync() is { } line)
        {
            var words = line.Split(' ');
            var port = int.Parse(words[2], CultureInfo.InvariantCulture);
            await engine.ConnectPeerAsync(key, new IPEndPoint(IPAddress.Parse(words[1]), port), default);
        }
        await stop.CancelAsync();
        await listening;
    }

    private static async Task ListenAsync(ITorrentEngine engine, string key, bool isLeecher, CancellationToken stop)
    {
        try
        {
            await foreach (var torrentEvent in engine.ReadEventsAsync(stop))
                await ReportEventAsync(engine, key, isLeecher, torrentEvent);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return;
        }
    }

    private static async Task ReportEventAsync(
        ITorrentEngine engine, string key, bool isLeecher, TorrentEvent torrentEvent)
    {
        switch (torrentEvent)
        {
            case TorrentChecked:
                Print("ready");
                break;
            case PieceVerified piece when isLeecher:
                if (piece.Piece % 16 == 0) await ReportProgressAsync(engine, key);
                break;
            case TorrentFinished when isLeecher:
                await engine.FlushAsync(key, default);
                Print("finished");
                break;
            case TorrentFileError error:
                Print($"error {error.File}: {error.Message}");
                break;
        }
    }

    private static async Task ReportProgressAsync(ITorrentEngine engine, string key)
    {
        if (await engine.GetStatusAsync(key, default) is not { TotalWantedBytes: > 0 } status) return;
        Print($"progress {(double)status.TotalWantedDoneBytes / status.TotalWantedBytes:0.0000}");
    }

    private static void Print(string line) => Console.Out.WriteLine(line);
}
