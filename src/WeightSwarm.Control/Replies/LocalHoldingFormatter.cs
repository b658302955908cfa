using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Describes what this node really has of its models, for the CLI and the dashboard.</summary>
public static class LocalHoldingFormatter
{
    /// <summary>Returns a phrase such as "all on a missing disk"; null if this node can read all it holds.</summary>
    public static string? DescribeUnavailable(ModelInfo model) => model.SlicesUnavailable == 0 ? null
        : $"{ModelShareFormatter.Format(model.SlicesUnavailable, model.Slices)} on a missing disk";

    /// <summary>Says in full sentences how many models a node keeps alive, and how many it cannot.</summary>
    public static string Summarise(StatusReply node, bool showsSize)
    {
        var unusable = node.Unusable ?? new UnusableHoldings();
        var alive = node.ModelsHeld - Math.Min(node.ModelsHeld, unusable.Unavailable + unusable.Lost);
        var bytes = node.BytesHeld - Math.Min(node.BytesHeld, unusable.Bytes);
        var size = showsSize ? $", {ByteSize.FormatCompact(bytes)}" : "";
        List<string> sentences = [];
        if (alive > 0) sentences.Add($"You keep {Plural.Format(alive, "model")} alive{size}.");
        if (unusable.Unavailable > 0)
            sentences.Add($"Your data for {Plural.Format(unusable.Unavailable, "model")} is on a missing disk.");
        if (unusable.Lost > 0) sentences.Add($"You have only some of {Plural.Format(unusable.Lost, "lost model")}.");
        // The numbers of last copies include the remains of unusable models.
        if (alive == node.ModelsHeld) sentences.Add(LastReplicaWarningFormatter.Format(node));
        return string.Join(' ', sentences).TrimEnd();
    }
}
