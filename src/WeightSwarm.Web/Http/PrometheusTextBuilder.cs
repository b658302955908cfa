namespace WeightSwarm.Web.Http;

/// <summary>Builds a page of metrics in the Prometheus text exposition format, version 0.0.4.</summary>
internal sealed class PrometheusTextBuilder
{
    private readonly StringBuilder _text = new();

    public void Add(MetricDefinition metric, long value) => Add(metric, [([], value)]);

    /// <summary>Adds a metric with one value per set of label values. Its definition names the labels.</summary>
    public void Add(MetricDefinition metric, IEnumerable<(string[] Labels, long Value)> values)
    {
        _text.Append(CultureInfo.InvariantCulture,
            $"# HELP {metric.Name} {metric.Meaning}\n# TYPE {metric.Name} {metric.Type}\n");
        var names = metric.Label.Split(", ");
        foreach (var (labels, value) in values)
        {
            var set = string.Join(',', labels.Select((label, index) => $"{names[index]}=\"{Escape(label)}\""));
            _text.Append(CultureInfo.InvariantCulture,
                $"{metric.Name}{(set.Length == 0 ? "" : $"{{{set}}}")} {value}\n");
        }
    }

    public override string ToString() => _text.ToString();

    private static string Escape(string label) =>
        label.Replace("\\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal);
}
