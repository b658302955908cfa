namespace WeightSwarm.Core.Common.Values;

/// <summary>A model's risk of being lost. The commit that its name leads to counts as one more slice.</summary>
public enum ModelLossRisk
{
    /// <summary>Every model slice has its target number of replicas.</summary>
    Safe,
    /// <summary>At least one model slice has fewer replicas than its target.</summary>
    Thin,
    /// <summary>The model is new, and nodes have yet to fetch some of its slices from its origin.</summary>
    Arriving,
    /// <summary>At least one model slice has half of its target number of replicas, or fewer.</summary>
    Endangered,
    /// <summary>
    /// There are enough replicas to be safe or thin, but this node can read none of some slice, or for lack of a path
    /// only one. Also if the only copies of a slice are paused or unchecked, however few they are.
    /// </summary>
    Unreachable,
    /// <summary>Some slice has at most one counted replica that is staying, and online or away as usual.</summary>
    Critical,
    /// <summary>Some slices have no verified copy, but a node has data that it has yet to read.</summary>
    Checking,
    /// <summary>At least one model slice has no copy to restore from, counted or not.</summary>
    Lost,
}

/// <summary>What every command and page means by a risk. Null stands for a model without a known rating.</summary>
public static class ModelLossRisks
{
    /// <summary>Whether a model is at risk, which a thin or arriving one is not.</summary>
    public static bool IsAtRisk(this ModelLossRisk? risk) => risk > ModelLossRisk.Arriving;

    /// <summary>Sorts from lost to safe, with unrated models last.</summary>
    public static IOrderedEnumerable<T> OrderByRisk<T>(this IEnumerable<T> models, Func<T, ModelLossRisk?> getRisk) =>
        models.OrderByDescending(getRisk);
}
