namespace WeightSwarm.Platform.Runtime;

/// <summary>Logs only printable characters, because messages quote file names and errors from other nodes.</summary>
public sealed class PlainTextLogger<T>(ILoggerFactory factory) : ILogger<T>
{
    private readonly ILogger _inner = factory.CreateLogger<T>();

    /// <inheritdoc/>
    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => _inner.BeginScope(state);

    /// <inheritdoc/>
    public bool IsEnabled(LogLevel logLevel) => _inner.IsEnabled(logLevel);

    /// <inheritdoc/>
    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) =>
        _inner.Log(
            logLevel, eventId, state, exception,
            (values, error) => PlainText.ToPrintable(formatter(values, error).ReplaceLineEndings(" ")));
}
