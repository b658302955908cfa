using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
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
        if (node.ModelsHeld == 0) return DescribeEmpty(node);
        var unusable = node.Unusable ?? new UnusableHoldings();
        var (alive, bytes) = CountUsable(node);
        var size = showsSize ? $", {ByteSize.FormatCompact(bytes)}" : "";
        List<string> sentences = [];
        if (alive > 0) sentences.Add($"You keep {Plural.Format(alive, "model")} alive{size}.");
        if (unusable.Unavailable > 0)
            sentences.Add($"Your data for {Plural.Format(unusable.Unavailable, "model")} is on a missing disk.");
        if (unusable.Lost > 0) sentences.Add($"You have only some of {Plural.Format(unusable.Lost, "lost model")}.");
        if (unusable.Arriving > 0)
            sentences.Add($"You have some of {Plural.Format(unusable.Arriving, "arriving model")}.");
        // The numbers of last copies include the remains of unusable models.
        if (alive == node.ModelsHeld) sentences.Add(LastReplicaWarningFormatter.Format(node));
        return string.Join(' ', sentences).TrimEnd();
    }

    /// <summary>Counts the models that a node holds, unless they are lost, arriving or on a missing disk.</summary>
    public static (uint Models, ulong Bytes) CountUsable(StatusReply node)
    {
        var unusable = node.Unusable ?? new UnusableHoldings();
        return (node.ModelsHeld - Math.Min(node.ModelsHeld, unusable.Unavailable + unusable.Lost + unusable.Arriving),
            node.BytesHeld - Math.Min(node.BytesHeld, unusable.Bytes));
    }

    /// <summary>Whether the node has donated folders, and can read none of them.</summary>
    public static bool AreAllDisksMissing(StatusReply node) =>
        node.Donations.Count > 0 && node.Donations.All(donation => donation.GetState() == DonationState.Away);

    private static string DescribeEmpty(StatusReply node)
    {
        var state = node.Unlisted.Count == 0 ? "This node stores no models." : "This node stores no catalogued models.";
        var hasSpace = node.Donations.Any(donation => donation.GetState() == DonationState.Present
            && donation.UsedBytes < donation.QuotaBytes && donation.VolumeFreeBytes > donation.ReserveBytes);
        var isCounted = node.Network is { CharterKnown: true }
            && !node.Troubles.Any(problem => problem.Name == DiagnosticKinds.NotCounted.Name);
        var canFetch = hasSpace && isCounted && node.Paused.Count == 0;
        return canFetch ? $"{state} It fetches copies automatically if they are needed and fit." : state;
    }
}
