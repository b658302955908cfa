using System.Diagnostics;
using System.Globalization;
using Grpc.Net.Client;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.V1;

namespace WeightSwarm.Benchmarks.Models;

/// <summary>A real daemon process, with a client for its control service.</summary>
internal sealed class DaemonProcess : IAsyncDisposable
{
    private readonly PeerProcess _process;
    private readonly GrpcChannel _channel;

    private DaemonProcess(PeerProcess process, string state)
    {
        _process = process;
        _channel = ControlChannel.Open(Path.Combine(state, "control.sock"));
        Control = new Control.ControlClient(_channel);
    }

    public Control.ControlClient Control { get; }

    /// <summary>The native executable set by tests/bench, or else the one built with the benchmarks.</summary>
    public static string Executable => Environment.GetEnvironmentVariable("PROGRAM_UNDER_TEST")
        ?? Path.Combine(AppContext.BaseDirectory, "weightswarm");

    /// <summary>Starts a daemon on loopback and waits until it is ready. Also returns the startup time.</summary>
    public static Task<(DaemonProcess Daemon, TimeSpan Start)> StartAsync(string state) => StartAsync(
        state, Executable, "--state", state, "daemon", "--listen", "127.0.0.1",
        "--gossip-port", "0", "--torrent-port", "0", "--http-port", "0");

    /// <summary>Starts a daemon with default addresses in a named network namespace.</summary>
    public static async Task<DaemonProcess> StartInNamespaceAsync(string name, string state, params string[] options) =>
        (await StartAsync(
            state, "/usr/sbin/ip", ["netns", "exec", name, Executable, "--state", state, "daemon", .. options])).Daemon;

    private static async Task<(DaemonProcess Daemon, TimeSpan Start)> StartAsync(
        string state, string program, params string[] arguments)
    {
        var started = Stopwatch.GetTimestamp();
        var process = new PeerProcess(program, arguments);
        await process.WaitForLineAsync("listening on");
        return (new DaemonProcess(process, state), Stopwatch.GetElapsedTime(started));
    }

    /// <summary>Measures CPU use over the given time, as a fraction of one core.</summary>
    public async Task<double> MeasureCpuShareAsync(TimeSpan time)
    {
        var (cpu, from) = (_process.GetCpuSeconds(), Stopwatch.GetTimestamp());
        await Pause.WhileMeasuringAsync(time);
        return (_process.GetCpuSeconds() - cpu) / Stopwatch.GetElapsedTime(from).TotalSeconds;
    }

    /// <summary>Returns a field of /proc/PID/status in bytes: VmRSS, RssAnon or VmHWM.</summary>
    public long GetMemoryBytes(string name)
    {
        var line = File.ReadLines($"/proc/{_process.Id}/status")
            .First(line => line.StartsWith($"{name}:", StringComparison.Ordinal));
        var kibibytes = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1];
        return 1024 * long.Parse(kibibytes, CultureInfo.InvariantCulture);
    }

    /// <summary>Sends SIGTERM and returns the time the daemon took to exit.</summary>
    public async Task<TimeSpan> StopAsync()
    {
        var from = Stopwatch.GetTimestamp();
        Command.GetOutput("/bin/kill", "-TERM", _process.Id.ToString(CultureInfo.InvariantCulture));
        await _process.OutputCompleted;
        return Stopwatch.GetElapsedTime(from);
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _process.DisposeAsync();
    }
}
