using System.Diagnostics;
using Grpc.Net.Client;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Control.Server;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Models;

/// <summary>A real daemon process, with a client for its control service.</summary>
internal sealed class DaemonProcess : IAsyncDisposable
{
    private const string ReadyLine = "listening on";

    private readonly GrpcChannel _channel;

    private DaemonProcess(PeerProcess process, string state)
    {
        Process = process;
        _channel = ControlChannel.Open(Path.Combine(state, "control.sock"));
        Control = new V1.Control.ControlClient(_channel);
    }

    public PeerProcess Process { get; }
    public V1.Control.ControlClient Control { get; }

    /// <summary>The native executable set by tests/bench, or else the one built with the benchmarks.</summary>
    public static string Executable => Environment.GetEnvironmentVariable("PROGRAM_UNDER_TEST")
        ?? Path.Combine(AppContext.BaseDirectory, "weightswarm");

    /// <summary>Starts a daemon on loopback without waiting for it.</summary>
    public static DaemonProcess Launch(string state, params string[] options) => new(
        new PeerProcess(Executable, [
            "--state", state, "daemon", "--listen", "127.0.0.1", "--gossip-port", "0", "--torrent-port", "0",
            "--http-port", "0", .. options]),
        state);

    /// <summary>Starts a daemon on loopback and waits until it is ready. Also returns the startup time.</summary>
    public static async Task<(DaemonProcess Daemon, TimeSpan Start)> StartAsync(
        string state, params string[] options)
    {
        var started = Stopwatch.GetTimestamp();
        var daemon = Launch(state, options);
        await daemon.Process.WaitForLineAsync(ReadyLine);
        return (daemon, Stopwatch.GetElapsedTime(started));
    }

    /// <summary>Starts a daemon with default addresses in a named network namespace.</summary>
    public static async Task<DaemonProcess> StartInNamespaceAsync(string name, string state, params string[] options)
    {
        var process = new PeerProcess(
            "/usr/sbin/ip", ["netns", "exec", name, Executable, "--state", state, "daemon", .. options]);
        await process.WaitForLineAsync(ReadyLine);
        return new DaemonProcess(process, state);
    }

    /// <summary>Sends SIGTERM and returns the time the daemon took to exit.</summary>
    public async Task<TimeSpan> StopAsync()
    {
        var from = Stopwatch.GetTimestamp();
        ProcessSignals.Send(Process.Id, "TERM");
        await Process.OutputCompleted;
        return Stopwatch.GetElapsedTime(from);
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await Process.DisposeAsync();
    }
}
