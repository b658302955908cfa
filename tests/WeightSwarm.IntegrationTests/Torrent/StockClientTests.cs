using System.Globalization;
using System.Net;
using System.Text;
using WeightSwarm.Tests.Support;
using WeightSwarm.Tests.Torrent;
using WeightSwarm.Torrent;

namespace WeightSwarm.IntegrationTests.Torrent;

/// <summary>Interoperability of the engine with common BitTorrent clients, over 127.0.0.1.</summary>
public sealed class StockClientTests : IAsyncLifetime
{
    private readonly TestTorrent _torrent = TestTorrent.Create(seed: 7, "model", 64 * 1024,
        ("config.json", 900), ("empty.txt", 0), ("nested/tokenizer.bin", 200_000), ("weights.safetensors", 3_000_000));
    private readonly TempFolder _folder = new();
    private string _v1Key = "";
    private readonly List<EngineProbe> _engines = [];

    public async ValueTask InitializeAsync()
    {
        _engines.Add(new EngineProbe(await LibtorrentEngine.CreateAsync(new TorrentEngineOptions
        {
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            UsesInternet = false,
        })));
        await File.WriteAllBytesAsync(TorrentFile, _torrent.Metainfo);
    }

    public async ValueTask DisposeAsync()
    {
        await Engine.DisposeAsync();
        _folder.Delete();
    }

    [Fact]
    public async Task Libtorrent_FetchesFromUs()
    {
        await SeedAsync();
        await using var peer = await StartLibtorrentAsync(_folder.Make("theirs"));

        await peer.Program.WriteLineAsync($"connect {Engine.Engine.ListenPort}");
        await peer.Program.WaitForLineAsync("finished");

        AssertSameFiles(_folder.Make("theirs"));
    }

    [Fact]
    public async Task Libtorrent_ServesUs()
    {
        _torrent.WriteTo(_folder.Make("theirs"));
        await using var peer = await StartLibtorrentAsync(_folder.Make("theirs"));
        await peer.Program.WaitForLineAsync("finished");
        await Engine.AddAndCheckAsync(CreateSpec("ours"));

        await Engine.Engine.ConnectPeerAsync(_torrent.Key, new IPEndPoint(IPAddress.Loopback, peer.Port), default);
        await Engine.WaitForAsync<TorrentFinished>("all pieces");
        await Engine.Engine.FlushAsync(_torrent.Key, default);

        AssertSameFiles(_folder.Make("ours"));
    }

    [Fact]
    public async Task Aria2_FetchesV1FromUs()
    {
        await SeedV1OnlyAsync();
        var port = ExternalProgram.FindFreePort();
        await using var aria2 =
            ExternalProgram.Start("aria2c", "--no-conf", "--enable-dht=false", "--enable-dht6=false",
            "--bt-enable-lpd=false", "--enable-peer-exchange=false", "--interface=127.0.0.1", "--seed-time=0",
            "--summary-interval=0", "--file-allocation=none", "--allow-overwrite=true", $"--listen-port={port}",
            $"--dir={_folder.Make("theirs")}", TorrentFile);
        await aria2.WaitForPortAsync(port);

        await Engine.Engine.ConnectPeerAsync(_v1Key, new IPEndPoint(IPAddress.Loopback, port), default);
        await aria2.WaitForExitAsync();

        AssertSameFiles(_folder.Make("theirs"));
    }

    [Fact]
    public async Task Transmission_FetchesV1FromUs()
    {
        await SeedV1OnlyAsync();
        var port = ExternalProgram.FindFreePort();
        var home = _folder.Make("transmission");
        await File.WriteAllTextAsync(Path.Combine(home, "settings.json"), """
            {"dht-enabled": false, "lpd-enabled": false, "pex-enabled": false, "utp-enabled": false,
             "port-forwarding-enabled": false, "bind-address-ipv4": "127.0.0.1", "bind-address-ipv6": "::1"}
            """);
        await using var transmission =
            ExternalProgram.Start("transmission-cli", "-g", home, "-w", _folder.Make("theirs"),
            "-p", port.ToString(CultureInfo.InvariantCulture), "-M", TorrentFile);
        await transmission.WaitForPortAsync(port);

        await Engine.Engine.ConnectPeerAsync(_v1Key, new IPEndPoint(IPAddress.Loopback, port), default);
        await WaitForFilesAsync(_folder.Make("theirs"), transmission);
    }

    private EngineProbe Engine => _engines[0];

    private string TorrentFile => Path.Combine(_folder.FullPath, "model.torrent");

    private TorrentSpec CreateSpec(string folder) => new()
    {
        Metainfo = _torrent.Metainfo,
        SaveFolder = _folder.Make(folder),
    };

    private async Task SeedAsync()
    {
        _torrent.WriteTo(_folder.Make("ours"));
        await Engine.AddAndCheckAsync(CreateSpec("ours") with { ReadOnly = true });
    }

    // aria2 before 1.37 and Transmission before 4.0 cannot read the empty names in a hybrid torrent's file tree. They
    // get only its v1 fields, which gives a different info-hash.
    private async Task SeedV1OnlyAsync()
    {
        var metainfo = ToV1Only(_torrent.Metainfo);
        await File.WriteAllBytesAsync(TorrentFile, metainfo);
        _torrent.WriteTo(_folder.Make("ours"));
        _v1Key = await Engine.AddAndCheckAsync(CreateSpec("ours") with { Metainfo = metainfo, ReadOnly = true });
        Assert.Equal(40, _v1Key.Length);
    }

    private static byte[] ToV1Only(byte[] hybrid)
    {
        var text = Encoding.Latin1.GetString(hybrid);
        text = Cut(text, from: "9:file tree", to: "5:filesl");
        text = Cut(text, from: "12:meta version", to: "4:name");
        return Encoding.Latin1.GetBytes(Cut(text, from: "12:piece layers", to: null));
    }

    private static string Cut(string text, string from, string? to)
    {
        var start = text.IndexOf(from, StringComparison.Ordinal);
        var end = to is null ? text.Length - 1 : text.IndexOf(to, start, StringComparison.Ordinal);
        return text.Remove(start, end - start);
    }

    private async Task<LibtorrentPeer> StartLibtorrentAsync(string folder)
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Torrent", "libtorrent_peer.py");
        var program = ExternalProgram.Start("/usr/bin/python3", script, TorrentFile, folder);
        var port = int.Parse((await program.WaitForLineAsync("port ")).Split(' ')[1], CultureInfo.InvariantCulture);
        return new LibtorrentPeer(program, port);
    }

    // transmission-cli keeps seeding and prints its status with control characters, so check its files instead.
    private Task WaitForFilesAsync(string folder, ExternalProgram program) => Eventually.True(
        () => FindMismatchedFile(folder) is null, TimeSpan.FromSeconds(60),
        () => $"{FindMismatchedFile(folder)} is missing or differs. Output: {program.Output}. " +
        $"{string.Join("; ", Engine.Events)}");

    private void AssertSameFiles(string folder) => Assert.Null(FindMismatchedFile(folder));

    private string? FindMismatchedFile(string folder) => _torrent.Files.Where(file => file.Value.Length > 0)
        .FirstOrDefault(file => !File.Exists(_torrent.GetPath(folder, file.Key))
            || !File.ReadAllBytes(_torrent.GetPath(folder, file.Key)).AsSpan().SequenceEqual(file.Value)).Key;

    private sealed record LibtorrentPeer(ExternalProgram Program, int Port) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => Program.DisposeAsync();
    }
}
