using WeightSwarm.Control.Replies;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Formats the probability of loss within a year for <c>health</c>.</summary>
internal static class LossProbabilityFormatter
{
    private const double MinProbability = 1e-9, HighProbability = 0.05;

    /// <summary>Whether a model meets its target, but has too few copies or spare nodes to last.</summary>
    public static bool IsFragile(ModelHealth model) =>
        model.GetRisk() == ModelLossRisk.Safe && model.LossWithinAYear > HighProbability;

    /// <summary>
    /// Formats the annual probability of loss, such as "1 in 40,000"; a dash if not estimated. A figure would suggest
    /// a precision that an assumed node lifetime cannot give, so that gets a word instead. A fragile model gets the
    /// event that would lose it, because a bare estimate would contradict its risk level.
    /// </summary>
    public static string Format(ModelHealth model, LifetimeInfo? lifetime)
    {
        if (!model.HasLossWithinAYear) return "-";
        if (model.GetRisk() == ModelLossRisk.Lost) return "lost now";
        if (IsFragile(model)) return model.Counted == 1 ? "if 1 node leaves" : $"if {model.Counted} nodes leave";
        if (lifetime is { Measured: true }) return Format(model.LossWithinAYear);
        if (model.LossWithinAYear <= HighProbability) return "unlikely";
        return model.LossWithinAYear < 0.5 ? "possible" : "likely";
    }

    /// <summary>Formats a probability (0 to 1) with at most two significant digits, the estimate's precision.</summary>
    public static string Format(double chance) =>
        chance < MinProbability ? "less than 1 in 1,000,000,000"
        : chance < 0.095 ? $"1 in {FormatNumber(RoundToTwoDigits(1 / chance))}"
        : chance < 0.995 ? $"{FormatNumber(Math.Round(100 * chance))} in 100"
        : "almost certain";

    /// <summary>States the assumption behind the loss estimate: how long a node stays in the network.</summary>
    public static string DescribeBasis(LifetimeInfo lifetime) => lifetime.Days == 0
        ? $"Chance of loss: {lifetime.Words}"
        : $"The chance of loss assumes that {lifetime.Words}, that nodes leave independently of each other, and that " +
            "new nodes join about as often.";

    private static double RoundToTwoDigits(double number)
    {
        var unit = Math.Pow(10, Math.Max(0, Math.Floor(Math.Log10(number)) - 1));
        return Math.Round(number / unit) * unit;
    }

    private static string FormatNumber(double number) => number.ToString("#,0", CultureInfo.InvariantCulture);
}
