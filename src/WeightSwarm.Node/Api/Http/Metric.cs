namespace WeightSwarm.Node.Api.Http;

/// <summary>One thing that the daemon counts. Immutable.</summary>
/// <param name="Name">As Prometheus knows it; one that counts up since the start ends with <c>_total</c>.</param>
/// <param name="Unit">Of its value.</param>
/// <param name="Meaning">In a few words, for the page of the docs and for the help text of the metric.</param>
internal sealed record Metric(string Name, string Unit, string Meaning)
{
    /// <summary>What tells several values of it apart; empty: there is one.</summary>
    public string Label { get; init; } = "";

    /// <summary>"counter" or "gauge".</summary>
    public string Type => Name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge";
}
