namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>Logs only printable characters, because messages quote file names and errors from other nodes.</summary>
internal sealed class PlainTextLogger<T>(ILoggerFactory factory) : ILogger<T>
{
    private readonly ILogger _inner = factory.CreateLogger<T>();

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => _inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => _inner.IsEnabled(logLevel);

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) =>
        _inner.Log(
            logLevel, eventId, state, exception,
            (values, error) => PlainText.ToPrintable(formatter(values, error).ReplaceLineEndings(" ")));
}
