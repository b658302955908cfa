using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Describes a model's availability at its download origin (the URL that it came from).</summary>
internal static class UpstreamStatusFormatter
{
    /// <summary>
    /// Whether the model's availability at the URL it came from has changed so that it gets extra replicas.
    /// </summary>
    public static bool HasChanged(ModelHealth model) => model.Origin is { ExtraCopies: > 0 };

    /// <summary>
    /// Describes what changed at the model's download origin, and the resulting target number of copies. Phrased to
    /// follow the model's name.
    /// </summary>
    public static string DescribeChange(ModelHealth model, DateTimeOffset now) =>
        $"{model.Origin.Words}, first noticed {DisplayFormatter.FormatAge(model.Origin.SinceMs, now)}. The network " +
            $"now aims for {model.TargetCopies} copies instead of {model.TargetCopies - model.Origin.ExtraCopies}.";

    /// <summary>Formats the model's status at its download origin for a table cell; a dash if unknown.</summary>
    public static string FormatState(ModelHealth model) => model.Origin?.State.Replace('-', ' ') ?? "-";
}
