using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Holds the node's problems as found by the latest background health check. Thread-safe.</summary>
public sealed class DiagnosticResultCache
{
    private volatile IReadOnlyList<Diagnostic>? _all;

    /// <summary>The diagnostics, most severe first; null until the first check, a minute after startup.</summary>
    public IReadOnlyList<Diagnostic>? All => _all;

    /// <summary>Raised with the result of each check.</summary>
    internal event Action<IReadOnlyList<Diagnostic>>? Checked;

    internal void Set(IReadOnlyList<Diagnostic> diagnostics)
    {
        _all = diagnostics;
        Checked?.Invoke(diagnostics);
    }
}
