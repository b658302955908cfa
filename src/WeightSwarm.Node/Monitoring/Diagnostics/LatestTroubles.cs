namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Holds the result of the latest background check. Thread-safe.</summary>
internal sealed class LatestTroubles
{
    private volatile IReadOnlyList<Trouble>? _all;

    /// <summary>The diagnostics, most severe first; null until the first check, a minute after startup.</summary>
    public IReadOnlyList<Trouble>? All => _all;

    /// <summary>Raised with the result of each check.</summary>
    public event Action<IReadOnlyList<Trouble>>? Looked;

    /// <summary>Records the result of a check.</summary>
    internal void Set(IReadOnlyList<Trouble> troubles)
    {
        _all = troubles;
        Looked?.Invoke(troubles);
    }
}
