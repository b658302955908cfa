using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace WeightSwarm.Benchmarks.Speed;

/// <summary>
/// A child process, such as a BitTorrent client. Its output is captured, and it is killed on disposal.
/// </summary>
internal sealed class PeerProcess : IAsyncDisposable
{
    private const double TicksPerSecond = 100;
    // Above the idle use of a wasteful program, which must be measurable too.
    private const double SettledShare = 0.15;

    private readonly Process _process;
    private readonly ConcurrentQueue<string> _lines = new();

    public PeerProcess(string program, params string[] arguments)
    {
        _process = new Process
        {
            StartInfo = new ProcessStartInfo(program, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            },
        };
        _process.Start();
        OutputCompleted = Task.WhenAll(ReadAsync(_process.StandardOutput), ReadAsync(_process.StandardError));
    }

    public int Id => _process.Id;

    /// <summary>Completes when the process has exited and all its output has been read.</summary>
    public Task OutputCompleted { get; }

    public bool HasExited => _process.HasExited;

    /// <summary>Returns the last matching output line, or null.</summary>
    public string? FindLast(Func<string, bool> matches) => _lines.LastOrDefault(matches);

    /// <summary>Returns the first output line with the given prefix after skipping some lines, or null.</summary>
    public string? Find(string prefix, int skip = 0) =>
        _lines.Skip(skip).FirstOrDefault(line => line.StartsWith(prefix, StringComparison.Ordinal));

    public IEnumerable<string> Lines => _lines;

    public int LineCount => _lines.Count;

    /// <summary>Waits for a line with the given prefix. Throws if the process exits or reports an error.</summary>
    public async Task<string> WaitForLineAsync(string prefix, int skip = 0)
    {
        while (true)
        {
            if (Find(prefix, skip) is { } line) return line;
            if (HasExited || Find("error") is not null)
                throw new InvalidOperationException($"expected '{prefix}': {Tail}");
            await Pause.BetweenPollsAsync();
        }
    }

    public string Tail => string.Join(" | ", _lines.TakeLast(8));

    public void WriteLine(string line)
    {
        _process.StandardInput.WriteLine(line);
        _process.StandardInput.Flush();
    }

    /// <summary>Returns the CPU seconds used by all threads so far, or 0 after the process has exited.</summary>
    public double GetCpuSeconds()
    {
        try
        {
            var stat = File.ReadAllText($"/proc/{_process.Id}/stat");
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            double Ticks(int field) => double.Parse(fields[field - 3], CultureInfo.InvariantCulture);
            return (Ticks(14) + Ticks(15)) / TicksPerSecond;
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>Measures CPU use over the given time, as a fraction of one core.</summary>
    public async Task<double> MeasureCpuShareAsync(TimeSpan time)
    {
        var (cpu, from) = (GetCpuSeconds(), Stopwatch.GetTimestamp());
        await Pause.WhileMeasuringAsync(time);
        return (GetCpuSeconds() - cpu) / Stopwatch.GetElapsedTime(from).TotalSeconds;
    }

    /// <summary>Returns a field of /proc/PID/status in bytes: VmRSS, RssAnon or VmHWM.</summary>
    public long GetMemoryBytes(string name)
    {
        var line = File.ReadLines($"/proc/{_process.Id}/status")
            .First(line => line.StartsWith($"{name}:", StringComparison.Ordinal));
        var kibibytes = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1];
        return 1024 * long.Parse(kibibytes, CultureInfo.InvariantCulture);
    }

    /// <summary>Waits until startup work is done, meaning two seconds in which little CPU time is used.</summary>
    public async Task WaitUntilSettledAsync(TimeSpan timeout)
    {
        var from = Stopwatch.GetTimestamp();
        while (await MeasureCpuShareAsync(TimeSpan.FromSeconds(2)) >= SettledShare)
            if (Stopwatch.GetElapsedTime(from) > timeout)
                throw new TimeoutException(
                    $"{_process.StartInfo.FileName} still uses over {SettledShare:P0} of a core after " +
                    $"{timeout.TotalSeconds} s");
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited) _process.Kill();
        await _process.WaitForExitAsync();
        await OutputCompleted;
        _process.Dispose();
    }

    // Progress lines end with a carriage return, which ReadLine also treats as a line ending.
    private async Task ReadAsync(StreamReader reader)
    {
        while (await reader.ReadLineAsync() is { } line)
            if (line.Length > 0) _lines.Enqueue(line);
    }
}
