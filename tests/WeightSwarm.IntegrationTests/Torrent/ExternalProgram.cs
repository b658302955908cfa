using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Torrent;

/// <summary>An external program run by a test. Its output is captured; disposal kills it and its children.</summary>
internal sealed class ExternalProgram : IAsyncDisposable
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private static int _lastPort = 20_000 + Environment.ProcessId % 100 * 100;

    private readonly Process _process;
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly SemaphoreSlim _lineAdded = new(0);

    private ExternalProgram(Process process) => _process = process;

    public static ExternalProgram Start(string program, params string[] arguments)
    {
        Prerequisites.RequireCommand(program, arguments);
        var process = new Process
        {
            StartInfo = new ProcessStartInfo(program, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            },
        };
        var other = new ExternalProgram(process);
        process.OutputDataReceived += (_, line) => other.OnOutput(line.Data);
        process.ErrorDataReceived += (_, line) => other.OnOutput(line.Data);
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return other;
    }

    /// <summary>
    /// Finds a free port on 127.0.0.1 for programs that cannot choose one. The port is below the ephemeral range, so
    /// another test's connection cannot take it in the meantime.
    /// </summary>
    public static int FindFreePort()
    {
        var taken = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(at => at.Port).ToList();
        while (true)
            if (Interlocked.Increment(ref _lastPort) is var port && !taken.Contains(port))
                return port;
    }

    /// <summary>Waits until the port accepts connections.</summary>
    public async Task WaitForPortAsync(int port)
    {
        await Eventually.True(
            () => CanConnectAsync(port), _timeout, () => $"nothing is listening on {port}. Output: {Output}");
    }

    private async Task<bool> CanConnectAsync(int port)
    {
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, port);
            return true;
        }
        catch (SocketException) when (!_process.HasExited)
        {
            return false;
        }
    }

    /// <summary>Waits for the first output line with the given prefix, including lines already printed.</summary>
    public async Task<string> WaitForLineAsync(string start)
    {
        using var timeout = new CancellationTokenSource(_timeout);
        while (true)
        {
            if (_lines.FirstOrDefault(line => line.StartsWith(start, StringComparison.Ordinal)) is { } found)
                return found;
            try
            {
                await _lineAdded.WaitAsync(timeout.Token);
            }
            catch (OperationCanceledException)
            {
                Assert.Fail($"'{start}' was not printed within {_timeout}. Output: {Output}");
            }
        }
    }

    public string Output => string.Join('\n', _lines);

    public async Task WriteLineAsync(string line)
    {
        await _process.StandardInput.WriteLineAsync(line);
        await _process.StandardInput.FlushAsync();
    }

    public async Task WaitForExitAsync()
    {
        using var timeout = new CancellationTokenSource(_timeout);
        try
        {
            await _process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"The program did not exit within {_timeout}. Output: {Output}");
        }
        Assert.True(_process.ExitCode == 0, $"Exit code {_process.ExitCode}. Output: {Output}");
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
        _lineAdded.Dispose();
    }

    private void OnOutput(string? line)
    {
        if (line is null)
            return;
        _lines.Enqueue(line);
        _lineAdded.Release();
    }
}
