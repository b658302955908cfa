namespace WeightSwarm.Node.Api.Http;

/// <summary>
/// Defines a Prometheus metric. Counter names end with <c>_total</c>. <c>Meaning</c> is a short description for the
/// docs and the metric's help text.
/// </summary>
internal sealed record MetricDefinition(string Name, string Unit, string Meaning)
{
    /// <summary>The label names, separated by ", "; empty if the metric has a single value.</summary>
    public string Label { get; init; } = "";

    /// <summary>The Prometheus metric type: "counter" or "gauge".</summary>
    public string Type => Name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge";
}
