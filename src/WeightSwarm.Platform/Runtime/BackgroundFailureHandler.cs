using Microsoft.Extensions.Hosting;

namespace WeightSwarm.Platform.Runtime;

/// <summary>Records the first background loop failure, stops the host, and determines the daemon's exit code.</summary>
public sealed partial class BackgroundFailureHandler(
    IHostApplicationLifetime lifetime, ILogger<BackgroundFailureHandler> log)
{
    private string? _reason;

    /// <summary>A description of the first failure, or null if there was none.</summary>
    public string? Reason => Volatile.Read(ref _reason);

    /// <summary>1 after a failure, otherwise 0.</summary>
    public int ExitCode => Reason is null ? 0 : 1;

    internal void Stop(string loop, Exception error)
    {
        Interlocked.CompareExchange(ref _reason, $"{loop} failed: {error.Message}", null);
        LogStopping(error, loop, error.Message);
        lifetime.StopApplication();
    }

    [LoggerMessage(1, LogLevel.Critical, "{Loop} failed, and the daemon stops: {Message}")]
    private partial void LogStopping(Exception error, string loop, string message);
}
