using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.Monitoring.Diagnostics;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Explains why a drain (moving all replicas to other nodes) is stuck, and how to unblock it.</summary>
internal static class BlockedDrainExplainer
{
    /// <summary>Returns advice for the node's owner; empty if other nodes can take over all replicas.</summary>
    public static IReadOnlyList<string> Build(SwarmView? view, bool isFounder, Instant now)
    {
        if (view is null || ModelBlockingDrain.Find(view, now) is not [var first, ..] obstacles) return [];
        var copies = ModelBlockingDrain.CountFewestOtherCopies(view, now);
        var reachable = obstacles.Min(o => o.ReachableTarget);
        var names = SentenceFormatter.JoinFirst([.. obstacles.Select(o => o.Entry.Model).Distinct()]);
        List<string> advice =
        [
            $"This node cannot finish handing over {names}: {Plural.Format(first.Target, "copy", "copies")} must " +
                "remain on other nodes, and too few nodes can store one. The drain continues when another node " +
                "joins, comes back online or donates more space",
        ];
        if (reachable > 0)
            advice.Add($"To finish with fewer copies, {(isFounder ? "run" : "ask the founder to run")} " +
                string.Join(" and ", obstacles.Select(o => FormatSetCopies(o, reachable)).Distinct().Take(3)));
        advice.Add("To leave without waiting, run `weightswarm drain --deadline 1h`. " + (copies == 0
            ? "That can delete the only available copy of some parts"
            : $"That can leave some parts with {Plural.Format(copies, "copy", "copies")}"));
        return advice;
    }

    private static string FormatSetCopies(ModelBlockingDrain obstacle, int networkCopies) => obstacle.Entry.Copies == 0
        ? $"`weightswarm network set --copies {networkCopies}`"
        : $"`weightswarm network set --model {obstacle.Entry.ModelId.ToString()[..12]} --copies " +
            $"{obstacle.ReachableTarget}`";
}
