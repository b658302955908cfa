namespace WeightSwarm.Node.Api.Http;

/// <summary>The definition of a metric. Immutable.</summary>
/// <param name="Name">The Prometheus name; counters end with <c>_total</c>.</param>
/// <param name="Unit">The unit of the value.</param>
/// <param name="Meaning">A short description for the docs and the metric's help text.</param>
internal sealed record MetricDefinition(string Name, string Unit, string Meaning)
{
    /// <summary>The label names, separated by ", "; empty if the metric has a single value.</summary>
    public string Label { get; init; } = "";

    /// <summary>The Prometheus metric type: "counter" or "gauge".</summary>
    public string Type => Name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge";
}
