using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Words the problem of some models that are all in the same state.</summary>
internal static class ModelRiskMessages
{
    private const string NoRepair = "and no node is making another";

    public static DiagnosticKind Lost { get; } = GetKind(ModelCondition.Lost, 1);

    /// <summary>The note about a model in a network that has never had a place for a second copy.</summary>
    public static DiagnosticKind FirstCopy { get; } =
        DiagnosticKinds.ModelAtRisk with { Severity = Severity.Note, Brief = "get a second copy" };

    /// <summary>Returns the kind. Its name is the same for every state, because programs watch for it.</summary>
    public static DiagnosticKind GetKind(ModelCondition condition, int count) => DiagnosticKinds.ModelAtRisk with
    {
        Brief = $"{(count == 1 ? "a model" : $"{count} models")} {DescribeState(condition, count)}",
        ItemBrief = $"a model {DescribeState(condition, 1)}",
        EscalationTitle = condition == ModelCondition.Lost ? "model lost" : null,
    };

    public static string Describe(ModelCondition condition, IReadOnlyList<ModelHealth> models, ModelLabels labels)
    {
        const string NoCopy = "no node has a copy that can be relied on";
        var names = SentenceFormatter.JoinWithAnd([.. models.Select(model => labels.GetLabel(model.Entry))]);
        var (isOne, state) = (models.Count == 1, $"{names} {DescribeState(condition, models.Count)}");
        var left = models.All(model => model.Leaving == model.Counted) ? "none" : "too few";
        return condition switch
        {
            ModelCondition.Lost => isOne ? $"Some of {names} is lost: {NoCopy}" : $"{state}: {NoCopy}",
            ModelCondition.DiskMissing => $"{names} cannot be read",
            ModelCondition.Offline => state,
            ModelCondition.Uncounted => $"{names} {(isOne ? "has" : "have")} only copies that do not count, {NoRepair}",
            ModelCondition.Leaving =>
                $"The nodes that store {names} are about to delete their copies, which leaves {left}, {NoRepair}",
            ModelCondition.OneOnline when isOne =>
                $"{names} has {models[0].Online} of its {models[0].Counted} copies online, {NoRepair}",
            _ => $"{state}, {NoRepair}",
        };
    }

    /// <summary>Returns the kind and the text for models that have one copy and have vanished at the origin.</summary>
    public static (DiagnosticKind Kind, string Text) DescribeVanished(
        IReadOnlyList<ModelView> models, SwarmView view)
    {
        const string OneBrief = "a vanished model has only one copy";
        var names = SentenceFormatter.JoinWithAnd([.. models.Select(model => view.Labels.GetLabel(model.Entry))]);
        var (brief, origin) = models is [var only] ? (OneBrief, OriginStatusMessages.Format(only, view.Policy))
            : ($"{models.Count} vanished models have only one copy", "have vanished from their sources");
        return (
            DiagnosticKinds.ModelAtRisk with { Brief = brief, ItemBrief = OneBrief },
            $"{names} {origin} and {DescribeState(ModelCondition.LastCopy, models.Count)}, {NoRepair}");
    }

    private static string DescribeState(ModelCondition condition, int count)
    {
        var (be, have, their) = count == 1 ? ("is", "has", "its") : ("are", "have", "their");
        return condition switch
        {
            ModelCondition.Lost => $"{be} lost",
            ModelCondition.DiskMissing => $"{be} only on a missing disk",
            ModelCondition.Offline => $"{have} no copy online",
            ModelCondition.Uncounted => $"{have} no copy that counts",
            ModelCondition.Leaving => $"{be} about to lose copies",
            ModelCondition.LastCopy => $"{be} down to {their} last copy",
            ModelCondition.OneOnline => $"{have} only one copy online",
            _ => $"{have} too few copies",
        };
    }
}
