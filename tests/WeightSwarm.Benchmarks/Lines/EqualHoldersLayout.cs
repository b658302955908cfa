using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;
using static WeightSwarm.Benchmarks.Lines.LongLines;

namespace WeightSwarm.Benchmarks.Lines;

/// <summary>
/// Compares <c>restore</c> from equally fast holders with plain TCP and with libtorrent over each of its transports.
/// Those cannot connect two homes behind symmetric NAT, so a relayed restore is compared with their direct downloads.
/// </summary>
internal sealed class EqualHoldersLayout(string name, int holders, bool isRelayed) : ILineLayout
{
    private const string Ours = "weightswarm", PlainTcp = "plain TCP";
    private const string LibtorrentUtp = "libtorrent uTP", LibtorrentTcp = "libtorrent TCP";

    public string Name => name;
    public int SizeFactor => holders;

    public IReadOnlyList<LineGoal> Goals =>
        [new(Ours, PlainTcp, 0.9), new(Ours, LibtorrentTcp, 0.9), new(Ours, LibtorrentUtp, 1)];

    private IEnumerable<int> PublicHolders => Enumerable.Range(FirstHolderSite, holders);

    public async IAsyncEnumerable<(string Name, LineFigures Figures)> RunAsync(
        LongLines lines, BenchFiles files, string folder)
    {
        yield return (PlainTcp, await SendWithTcpAsync(lines, files));
        yield return (LibtorrentTcp, await DownloadWithLibtorrentAsync(lines, files, folder, usesUtp: false));
        yield return (LibtorrentUtp, await DownloadWithLibtorrentAsync(lines, files, folder, usesUtp: true));
        await using var network = new LineNetwork(lines, files, folder);
        await network.StartAsync(isRelayed ? [HomeSite] : [.. PublicHolders]);
        yield return (Ours, await network.RestoreAsync());
    }

    private async Task<LineFigures> SendWithTcpAsync(LongLines lines, BenchFiles files)
    {
        var script = GetScript("plain_tcp.py");
        List<PeerProcess> processes = [];
        try
        {
            foreach (var site in PublicHolders)
                processes.Add(lines.Start(site, Python, script, "send", $"{files.Bytes / holders}"));
            var reader = lines.Start(
                ReaderSite, [Python, script, "receive", .. PublicHolders.Select(ShapedInternet.GetServerAddress)]);
            processes.Add(reader);
            foreach (var process in processes) await process.WaitForLineAsync("ready");
            return await lines.TimeAsync(FirstHolderSite, files.Bytes, () =>
            {
                reader.WriteLine("start");
                return reader.WaitForLineAsync("finished");
            });
        }
        finally
        {
            foreach (var process in processes) await process.DisposeAsync();
        }
    }

    private async Task<LineFigures> DownloadWithLibtorrentAsync(
        LongLines lines, BenchFiles files, string folder, bool usesUtp)
    {
        using var scratch = new Scratch(folder);
        List<PeerProcess> peers = [];
        try
        {
            List<string> seeds = [];
            foreach (var site in PublicHolders)
            {
                var address = ShapedInternet.GetServerAddress(site);
                var seed = await StartPeerAsync(site, files.Root, address, Path.GetFileName(files.Folder));
                seeds.Add($"{address} {seed.Find("port")!.Split(' ')[1]}");
            }
            var reader = await StartPeerAsync(ReaderSite, Path.Combine(scratch.Work, "downloaded"), "0.0.0.0");
            return await lines.TimeAsync(FirstHolderSite, files.Bytes, () =>
            {
                foreach (var seed in seeds) reader.WriteLine($"connect {seed}");
                return reader.WaitForLineAsync("finished");
            });
        }
        finally
        {
            foreach (var peer in peers) await peer.DisposeAsync();
        }

        async Task<PeerProcess> StartPeerAsync(int site, params string[] arguments)
        {
            var torrent = Path.Combine(scratch.Work, "torrent");
            var utp = usesUtp ? "UTP=1" : "UTP=0";
            peers.Add(lines.Start(site, ["env", utp, Python, EngineBenchClient.ScriptPath, torrent, .. arguments]));
            await peers[^1].WaitForLineAsync("ready");
            return peers[^1];
        }
    }
}
