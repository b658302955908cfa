using System.Globalization;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>Polls `health` and records whether a slice ever had too few counted copies.</summary>
internal sealed class CopyCountMonitor : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly Task<string?> _polling;
    private int _polls;

    public CopyCountMonitor(DaemonProcess node, string model, int minCopies) => _polling = Task.Run(
        () => PollAsync(node, model, minCopies));

    /// <summary>Stops polling. Fails if there were ever too few copies, or too few polls.</summary>
    public async Task StopAsync()
    {
        await _end.CancelAsync();
        Assert.Null(await _polling);
        Assert.True(_polls > 3, $"health was read only {_polls} times");
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _polling;
        _end.Dispose();
    }

    private async Task<string?> PollAsync(DaemonProcess node, string model, int minCopies)
    {
        while (!_end.IsCancellationRequested && node.IsRunning)
        {
            var result = await node.RunAsync("health", model);
            if (result.ExitCode is not (0 or 10)) return result.ToString();
            var copies = result.Json.GetProperty("models")[0].GetProperty("copies");
            var counted = copies.GetProperty("counted").GetInt32();
            if (counted < minCopies)
                return string.Create(CultureInfo.InvariantCulture, $"poll {_polls}: {counted} copies of {minCopies}");
            _polls++;
        }
        return null;
    }
}
