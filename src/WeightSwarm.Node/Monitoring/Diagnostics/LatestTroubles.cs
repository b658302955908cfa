namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>What the last look in the background found. May be used from any thread.</summary>
internal sealed class LatestTroubles
{
    private volatile IReadOnlyList<Trouble>? _all;

    /// <summary>The gravest first; null before the first look, a minute after the start.</summary>
    public IReadOnlyList<Trouble>? All => _all;

    /// <summary>There was a look, and this is what it found.</summary>
    public event Action<IReadOnlyList<Trouble>>? Looked;

    /// <summary>Takes down what a look found.</summary>
    internal void Set(IReadOnlyList<Trouble> troubles)
    {
        _all = troubles;
        Looked?.Invoke(troubles);
    }
}
