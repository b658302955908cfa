using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support.Clients;

/// <summary>A third-party BitTorrent client that runs until disposed.</summary>
internal sealed class StockClient : IAsyncDisposable
{
    private readonly Process _process;
    private readonly Task<string> _error;
    private readonly Task _output;
    private volatile string _stdout = "";

    private StockClient(string program, IEnumerable<string> arguments)
    {
        _process = Process.Start(ProgramUnderTest.CreateStartInfo(program, arguments))!;
        _error = _process.StandardError.ReadToEndAsync();
        _output = ReadAsync();
    }

    public static StockClient Start(string program, params string[] arguments) => new(program, arguments);

    /// <summary>
    /// Starts a libtorrent client that seeds a folder to one peer. Returns once it has checked the files.
    /// </summary>
    public static async Task<StockClient> SeedAsync(string torrent, string folder, int peerPort)
    {
        var client = Start("/usr/bin/python3", GetScriptPath(), "seed", torrent, folder, Format(peerPort));
        await Eventually.True(
            () => client._stdout.Contains("seeding", StringComparison.Ordinal) || client._process.HasExited,
            TimeSpan.FromSeconds(60), () => "the seeder has not started seeding");
        Assert.False(client._process.HasExited, "the seeder has exited");
        return client;
    }

    /// <summary>Starts a libtorrent client that seeds a folder to any peer.</summary>
    public static async Task<StockClient> ServeAsync(string torrent, string folder, int port = 0)
    {
        var client = Start("/usr/bin/python3", GetScriptPath(), "serve", torrent, folder, Format(port));
        await Eventually.True(
            () => client._stdout.Contains('\n', StringComparison.Ordinal) || client._process.HasExited,
            TimeSpan.FromSeconds(60), () => "the seeder has not started seeding");
        Assert.False(client._process.HasExited, "the seeder has exited");
        return client;
    }

    /// <summary>The listening port of a client started with <see cref="ServeAsync"/>.</summary>
    public int Port => int.Parse(_stdout.Split(' ', '\n')[1], CultureInfo.InvariantCulture);

    /// <summary>
    /// Downloads from one peer with a libtorrent client, and returns the torrent's protocol versions.
    /// </summary>
    public static async Task<string> FetchAsync(string source, string folder, int peerPort) =>
        (await RunResult.RunAsync("/usr/bin/python3", [GetScriptPath(), "fetch", source, folder, Format(peerPort)]))
            .Succeeded()
            .Output.Trim();

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited) _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        await _output;
        await _error;
        _process.Dispose();
    }

    private async Task ReadAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is { } line) _stdout += line + "\n";
    }

    private static string Format(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the path of a script next to this file. Each script is described in its header.</summary>
    public static string GetScriptPath(string name = "libtorrent_client.py") => Path.Combine(GetFolder(), name);

    private static string GetFolder([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;
}
