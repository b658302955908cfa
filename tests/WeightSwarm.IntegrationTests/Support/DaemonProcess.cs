using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>Options for starting a daemon, other than its state folder.</summary>
internal sealed record DaemonStart
{
    /// <summary>Keeps the drill profile's short stall timeouts, for tests that wait for one to expire.</summary>
    public static DaemonStart ShortTimeouts { get; } = new() { HasShortTimeouts = true };

    public bool HasShortTimeouts { get; init; }

    /// <summary>
    /// Gives up on a silent peer as soon as the network's timers say, for tests that freeze a daemon or cut a link. By
    /// default that takes 20 seconds, so that a busy machine causes no absences. A killed peer needs no such option.
    /// </summary>
    public static DaemonStart ShortPeerTimeouts { get; } = new() { HasShortPeerTimeouts = true };

    public bool HasShortPeerTimeouts { get; init; }

    /// <summary>Publishes the earlier commits of the models that are added.</summary>
    public static DaemonStart WithHistory { get; } = new() { Wrapper = ["env", "WEIGHTSWARM_EARLIER_COMMITS=true"] };

    /// <summary>The port to listen on; 0 picks a free one.</summary>
    public int GossipPort { get; init; }

    /// <inheritdoc cref="GossipPort"/>
    public int TorrentPort { get; init; }

    /// <inheritdoc cref="GossipPort"/>
    public int HttpPort { get; init; }

    /// <summary>The address to listen on; empty omits the option.</summary>
    public string Listen { get; init; } = "127.0.0.1";

    /// <summary>
    /// HOST:PORT of each DHT bootstrap node. Empty means the daemon's defaults, which tests must never contact.
    /// </summary>
    public string[] DhtNodes { get; init; } = [];

    /// <summary>Path of the configuration file; empty for none.</summary>
    public string Config { get; init; } = "";

    /// <summary>Additional options for <c>daemon</c>.</summary>
    public string[] Options { get; init; } = [];

    /// <summary>A wrapper program and its arguments; empty to start the daemon directly.</summary>
    public string[] Wrapper { get; init; } = [];

    /// <summary>The executable to run.</summary>
    public string Program { get; init; } = ProgramUnderTest.Path;

    /// <summary>Whether <see cref="Program"/> is an earlier release, which only its own commands can control.</summary>
    public bool IsReleased { get; init; }
}

/// <summary>
/// A real daemon on loopback, with helpers to run CLI commands against it. Always stopped by its PID.
/// </summary>
internal sealed partial class DaemonProcess : IAsyncDisposable
{
    // 128 plus the number of the signal.
    private const int AbortedCode = 134, SegfaultCode = 139;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private readonly ConcurrentQueue<string> _log = new();
    private readonly PortReservations _ports = new();
    private DaemonStart _start;
    private Process _process;
    private volatile bool _isReady, _isFrozen;

    private DaemonProcess(string state, DaemonStart start)
    {
        (State, _start) = (state, start);
        TestScope.Current.AddLog(Path.GetFileName(state), _log);
        _process = Launch();
    }

    public string State { get; }

    public string Id { get; private set; } = "";

    public int GossipPort { get; private set; }

    public int TorrentPort { get; private set; }

    /// <summary>Port of the local HTTP server; 0 if it was unavailable at startup.</summary>
    public int HttpPort { get; private set; }

    /// <summary>Raised for each line of output as it arrives, on the thread that reads it.</summary>
    public event Action<string>? LineLogged;

    /// <summary>Text of a background error that the test provokes. Any other fails the test on disposal.</summary>
    public string? ExpectedBackgroundError { get; set; }

    public int Pid => _process.Id;
    public bool IsRunning => !_process.HasExited;
    public int ExitCode => _process.ExitCode;

    /// <summary>The last lines of output, across restarts.</summary>
    public string LogTail => string.Join('\n', _log.TakeLast(25));

    /// <summary>All output, across restarts.</summary>
    public string Log => string.Join('\n', _log);

    /// <summary>Starts a daemon and returns when it is ready.</summary>
    public static async Task<DaemonProcess> StartAsync(string state, DaemonStart? start = null)
    {
        var daemon = new DaemonProcess(state, start ?? new DaemonStart());
        await daemon.WaitUntilReadyAsync();
        return daemon;
    }

    /// <summary>Runs a daemon that is expected to fail at startup, and returns its result.</summary>
    public static Task<RunResult> RunToEndAsync(string state, DaemonStart? start = null) =>
        RunResult.RunAsync(start?.Program ?? ProgramUnderTest.Path, BuildArguments(state, start ?? new DaemonStart()));

    /// <summary>Restarts a stopped daemon, with the same options unless others are given.</summary>
    public async Task RestartAsync(DaemonStart? start = null)
    {
        Assert.False(IsRunning, "the daemon is already running");
        ReservePorts();
        _start = start ?? _start;
        _process.Dispose();
        _process = Launch();
        await WaitUntilReadyAsync();
    }

    /// <summary>Runs a command against this daemon with --json.</summary>
    public Task<RunResult> RunAsync(params string[] command)
    {
        string[] arguments = ["--state", State, "--json", .. command];
        return _start.IsReleased
            ? RunResult.RunAsync(_start.Program, arguments) : CommandLineUnderTest.RunAsync(arguments);
    }

    /// <summary>Runs a command that must succeed, and returns its JSON output.</summary>
    public async Task<JsonElement> AskAsync(params string[] command) => (await RunAsync(command)).Succeeded().Json;

    /// <summary>
    /// Waits until the daemon has done all the local work that follows from what has happened to it. A stopped or
    /// frozen daemon has none, and a released one cannot tell.
    /// </summary>
    public async Task SettleAsync()
    {
        if (!IsRunning || !_isReady || _isFrozen) return;
        try
        {
            await SettleRequest.SendAsync(State);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            Assert.Fail($"{Id} did not settle: {e.Message}\n{LogTail}");
        }
    }

    /// <summary>
    /// Waits until the log contains the text. Log lines arrive some time after the event they describe.
    /// </summary>
    public Task WaitForLogAsync(string text) => Eventually.True(
        () => Log.Contains(text, StringComparison.Ordinal), _timeout, () => $"no '{text}' in\n{LogTail}");

    /// <summary>
    /// Waits until the node knows that it is a curator. Before that, its additions are only proposals.
    /// </summary>
    public Task WaitUntilCuratorAsync() => Eventually.True(
        async () => await RunAsync("network", "curator", "list") is { ExitCode: 0 } listed
            && listed.Json.GetProperty("curators").EnumerateArray().Any(one => one.GetProperty("self").GetBoolean()),
        _timeout, () => $"{Id} is not a curator\n{LogTail}");

    /// <summary>Returns the BitTorrent payload bytes received since startup.</summary>
    public Task<long> GetReceivedBytesAsync() => ReadCounterAsync("torrent_received_bytes_total");

    /// <summary>Returns the bytes that the process has read from files since startup.</summary>
    public long GetBytesRead() => long.Parse(
        File.ReadLines($"/proc/{Pid}/io").First(line => line.StartsWith("rchar: ", StringComparison.Ordinal))[7..],
        CultureInfo.InvariantCulture);

    /// <summary>Returns the bytes read from disk for proofs of possession since startup.</summary>
    public Task<long> GetProofBytesAsync() => ReadCounterAsync("proof_read_bytes_total");

    private async Task<long> ReadCounterAsync(string counter)
    {
        var name = $"weightswarm_{counter} ";
        using var client = new HttpClient();
        var page = await client.GetStringAsync(new Uri($"http://127.0.0.1:{HttpPort}/metrics"));
        var line = page.Split('\n').Single(line => line.StartsWith(name, StringComparison.Ordinal));
        return long.Parse(line.AsSpan(name.Length), CultureInfo.InvariantCulture);
    }

    /// <summary>Kills the daemon with SIGKILL.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        ReservePorts();
    }

    /// <summary>Sends SIGTERM and returns the time taken to exit. Fails on a timeout or a non-zero exit code.</summary>
    public async Task<TimeSpan> TerminateAsync(TimeSpan within)
    {
        var started = Stopwatch.GetTimestamp();
        await SignalAsync("TERM");
        await Eventually.True(() => _process.HasExited, within, () => $"{Id} is still running\n{LogTail}");
        ReservePorts();
        Assert.True(_process.ExitCode == 0, $"{Id} exited with {_process.ExitCode} after SIGTERM\n{LogTail}");
        return Stopwatch.GetElapsedTime(started);
    }

    /// <summary>Sends a signal by name.</summary>
    public Task SignalAsync(string name)
    {
        if (name is "STOP" or "CONT") _isFrozen = name == "STOP";
        ProcessSignals.Send(Pid, name);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited) await KillAsync();
        var exitCode = _process.ExitCode;
        _process.Dispose();
        _ports.Dispose();
        Assert.False(exitCode is AbortedCode or SegfaultCode, $"{Id} crashed with exit code {exitCode}\n{LogTail}");
        BackgroundErrors.AssertNone(_log, ExpectedBackgroundError);
    }

    private static string[] BuildArguments(string state, DaemonStart start) =>
    [
        "--state", state, "--json", "daemon", .. start.Listen.Length > 0 ? new[] { "--listen", start.Listen } : [],
        "--gossip-port", Format(start.GossipPort),
        "--torrent-port", Format(start.TorrentPort), "--http-port", Format(start.HttpPort),
        .. start.DhtNodes.SelectMany(node => new[] { "--dht-node", node }),
        .. start.Config.Length > 0 ? new[] { "--config", start.Config } : [], .. start.Options,
    ];

    private static string Format(int number) => number.ToString(CultureInfo.InvariantCulture);

    private void ReservePorts() => _ports.Add(GossipPort, TorrentPort, HttpPort);

    private Process Launch()
    {
        _log.Enqueue("-- start");
        string[] command = [.. _start.Wrapper, _start.Program, .. BuildArguments(State, _start)];
        var start = ProgramUnderTest.CreateStartInfo(command[0], command[1..]);
        if (_start.HasShortTimeouts) start.Environment.Remove(TestOptions.LongStallTimeoutsVariable);
        if (!_start.HasShortPeerTimeouts) start.Environment[TestOptions.LongPeerTimeoutsVariable] = "1";
        start.Environment[TestOptions.SeedVariable] = Convert.ToHexString(TestScope.Current.NextSeed());
        var process = new Process { StartInfo = start };
        process.OutputDataReceived += (_, line) => OnOutputLine(line.Data);
        process.ErrorDataReceived += (_, line) => OnOutputLine(line.Data);
        (GossipPort, TorrentPort, HttpPort) = (0, 0, 0);
        (_isReady, _isFrozen) = (false, false);
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    private void OnOutputLine(string? line)
    {
        if (line is null) return;
        _log.Enqueue(line);
        LineLogged?.Invoke(line);
        if (NodeLine().Match(line) is { Success: true } node) Id = node.Groups[1].Value;
        if (PortsLine().Match(line) is not { Success: true } ports) return;
        int Port(int group) => int.Parse(ports.Groups[group].ValueSpan, CultureInfo.InvariantCulture);
        (GossipPort, TorrentPort) = (Port(1), Port(2));
        HttpPort = ports.Groups[3].Success ? Port(3) : 0;
        _isReady = true;
    }

    private async Task WaitUntilReadyAsync()
    {
        await Eventually.True(
            () => _isReady || _process.HasExited, _timeout, () =>
                $"the daemon on {State} is not ready\n{LogTail}");
        if (_isReady) return;
        await _process.WaitForExitAsync();
        Assert.Fail($"the daemon on {State} exited with {_process.ExitCode}\n{LogTail}");
    }

    [GeneratedRegex(@"^weightswarm \S+: node (\S+) in ")]
    private static partial Regex NodeLine();

    [GeneratedRegex(@"gossip (\d+), torrent (\d+); http on 127\.0\.0\.1: (?:(\d+)|unavailable)$")]
    private static partial Regex PortsLine();
}
