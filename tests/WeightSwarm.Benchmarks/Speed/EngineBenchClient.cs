using System.Globalization;
using System.Runtime.CompilerServices;

namespace WeightSwarm.Benchmarks.Speed;

/// <summary>
/// Our engine or libtorrent's Python client, with the hybrid torrent on loopback. Both take the arguments TORRENT
/// FOLDER ADDRESS, read "connect ADDRESS PORT", and print "port N", "ready", "progress 0.5" and "finished".
/// </summary>
internal sealed class EngineBenchClient : BenchClient
{
    private readonly string _program;
    private readonly string[] _arguments;
    private readonly string[] _extraArguments;
    private readonly bool _ours;
    private string _role = "seed";
    private readonly List<(string Address, string Port)> _addresses = [];

    private EngineBenchClient(
        string name, Payload payload, bool ours, string program, string[] arguments, string[] extraArguments)
        : base(name, payload) =>
        (_ours, _program, _arguments, _extraArguments) = (ours, program, arguments, extraArguments);

    /// <summary>The script of libtorrent's Python client.</summary>
    public static string ScriptPath => GetScriptPath();

    /// <summary>WeightSwarm's engine with the daemon's settings and optional overrides.</summary>
    public static EngineBenchClient Ours(Payload payload, string name = "weightswarm", params string[] settings) =>
        new(name, payload, ours: true, Environment.ProcessPath!, [EnginePeer.CommandName], settings);

    /// <summary>A seeder whose engine hashes the folder before it serves.</summary>
    public static EngineBenchClient Checking(Payload payload) =>
        new("checking", payload, ours: true, Environment.ProcessPath!, [EnginePeer.CommandName],
            [])
        { _role = "check" };

    /// <summary>libtorrent's Python binding with libtorrent's defaults.</summary>
    public static EngineBenchClient Libtorrent(Payload payload) =>
        new("libtorrent", payload, ours: false, "/usr/bin/python3", [GetScriptPath()], []);

    protected override async Task<PeerProcess> StartSeederAsync(int number)
    {
        var address = string.Create(CultureInfo.InvariantCulture, $"127.0.0.{11 + number}");
        var seeder = Start(Payload.Files.Root, address, _ours ? [_role] : []);
        _addresses.Add((address, (await seeder.WaitForLineAsync("port "))[5..]));
        await seeder.WaitForLineAsync("ready");
        return seeder;
    }

    protected override async Task<PeerProcess> StartLeecherAsync(string target)
    {
        var leecher = Start(target, "127.0.0.21", _ours ? ["leech"] : []);
        await leecher.WaitForLineAsync("ready");
        return leecher;
    }

    protected override void Connect(PeerProcess leecher, IReadOnlyList<PeerProcess> seeders)
    {
        foreach (var (address, port) in _addresses) leecher.WriteLine($"connect {address} {port}");
    }

    protected override bool IsFinished(PeerProcess leecher, string target) => leecher.Find("finished") is not null;

    protected override double GetProgress(PeerProcess leecher) =>
        leecher.FindLast(line => line.StartsWith("progress ", StringComparison.Ordinal)) is { } line
            ? double.Parse(line[9..], CultureInfo.InvariantCulture) : 0;

    // libtorrent memory-maps files, and mapped pages cannot be evicted from the page cache.
    public override async Task PauseSeedersAsync(IReadOnlyList<PeerProcess> seeders)
    {
        if (_ours) return;
        foreach (var seeder in seeders)
        {
            var lines = seeder.LineCount;
            seeder.WriteLine("rest");
            await seeder.WaitForLineAsync("resting", lines);
        }
    }

    public override void ResumeSeeders(IReadOnlyList<PeerProcess> seeders)
    {
        if (_ours) return;
        foreach (var seeder in seeders) seeder.WriteLine("wake");
    }

    private PeerProcess Start(string folder, string address, string[] role) =>
        new(_program, [.. _arguments, Payload.Hybrid, folder, address, .. role, .. _extraArguments]);

    private static string GetScriptPath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "libtorrent_peer.py");
}
