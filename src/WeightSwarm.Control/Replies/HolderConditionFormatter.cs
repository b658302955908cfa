using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;
using ModelHealth = WeightSwarm.V1.ModelHealth;

namespace WeightSwarm.Control.Replies;

/// <summary>Says which copies are paused, unchecked or on probation, for the CLI, the dashboard and the site.</summary>
public static class HolderConditionFormatter
{
    /// <summary>Returns the words that follow "the copy is"; empty for no condition.</summary>
    public static string Format(HolderCondition? condition) => condition switch
    {
        HolderCondition.Paused => "paused",
        HolderCondition.Unchecked => "unchecked",
        HolderCondition.Probation => "on probation",
        _ => "",
    };

    /// <summary>Returns the words for a holder's condition; empty if it has none.</summary>
    public static string Format(HolderInfo holder) => Format(EnumNames.Parse<HolderCondition>(holder.Condition));

    /// <summary>Returns a phrase such as "2 paused, 1 unchecked"; empty if there is nothing to count.</summary>
    public static string FormatCounts(IEnumerable<HolderCondition> conditions) => string.Join(
        ", ",
        conditions.CountBy(condition => condition).OrderByDescending(count => count.Key)
            .Select(count => $"{count.Value} {Format(count.Key)}"));

    /// <summary>
    /// Returns a clause such as "the copy on ben (ID) is paused"; null if there is nothing to say. In an open network
    /// most models have a copy on probation, so that is mentioned only for a model that is not safe.
    /// </summary>
    public static string? Describe(ModelHealth model)
    {
        var clauses = model.HolderConditions
            .GroupBy(
                holder => EnumNames.Parse<HolderCondition>(holder.Condition),
                holder => NodeName.Format(holder.NodeName, holder.NodeId))
            .Where(nodes => nodes.Key is not null)
            .Where(nodes => nodes.Key != HolderCondition.Probation || model.GetRisk() != ModelLossRisk.Safe)
            .OrderByDescending(nodes => nodes.Key)
            .Select(nodes => (Names: SentenceFormatter.JoinFirst([.. nodes]), IsOne: nodes.Count() == 1, nodes.Key))
            .Select(each => $"the {(each.IsOne ? "copy" : "copies")} on {each.Names} {(each.IsOne ? "is" : "are")} "
                + Format(each.Key))
            .ToList();
        return clauses.Count == 0 ? null : string.Join("; ", clauses);
    }

    internal static HolderConditionInfo Map((NodeId Node, HolderCondition Condition) holder, SwarmView view) => new()
    {
        NodeId = holder.Node.ToString(),
        NodeName = view.GetName(holder.Node),
        Condition = holder.Condition.ToName(),
    };
}
