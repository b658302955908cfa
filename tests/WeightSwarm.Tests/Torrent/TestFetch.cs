using System.Net;
using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

/// <summary>Creates downloads whose engine has a test's own options.</summary>
internal static class TestFetch
{
    public static async Task<TorrentFetch> StartAsync(TorrentEngineOptions options, params IPEndPoint[] seeders) => new(
        new TemporaryEngine(await LibtorrentEngine.CreateAsync(options)),
        new DaemonOptions { StateFolder = "", Listen = IPAddress.Loopback },
        new FetchSources(EngineAudience.Anyone) { ListFoundSeeders = () => seeders }, new Clock(TimeProvider.System));
}
