using WeightSwarm.Control.Replies;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>
/// The data for one row in the dashboard's lists of models. <c>Health</c> is null unless this node tracks the model's
/// replicas. <c>Read</c>, the scrub status, is null if this node stores none of the model.
/// </summary>
internal sealed record ModelRow(ModelInfo Model, ModelHealth? Health, ModelReadInfo? Read)
{
    /// <summary>Starts the warnings whose subject is the model.</summary>
    public const string Subject = "This model ";

    public ModelLossRisk? Risk => Health?.GetRisk();

    /// <summary>Whether the owner has accepted the copies that the network can hold, or it has yet to grow.</summary>
    public bool IsSingleCopyAccepted { get; init; }

    /// <summary>Whether the model is below its target, but not in a way that the owner wants to be warned of.</summary>
    public bool IsAccepted => IsSingleCopyAccepted && Risk is (ModelLossRisk.Critical or ModelLossRisk.Endangered)
        && Risk == Health?.GetWeightsRisk();

    public static bool AcceptsSingleCopy(StatusReply node) =>
        node.Troubles.FirstOrDefault(problem => problem.Name == DiagnosticKinds.ModelAtRisk.Name)?.NextStep
        ?? node.Troubles.Any(note => note.NextStep
            || note.Name == DiagnosticKinds.SingleCopy.Name || note.Name == DiagnosticKinds.FewCopies.Name);

    public static IOrderedEnumerable<ModelRow> OrderByRisk(IEnumerable<ModelRow> rows) => rows
        .OrderByRisk(row => row.Risk).ThenByDescending(row => row.Health?.Origin?.ExtraCopies > 0)
        .ThenBy(row => row.Health?.Counted);

    /// <summary>Returns warnings that the copy count does not convey, such as missing files.</summary>
    public IEnumerable<string> GetWarnings()
    {
        if (UncataloguedModelMessages.Explain(Model) is { Length: > 0 } state)
            yield return $"Not in the catalogue; {state}. Yours may be the last copy";
        if (Health is not { } model) yield break;
        // The row's copy count already says so.
        var isDiskMissing = model.GetCondition() == ModelCondition.DiskMissing;
        if (!isDiskMissing && UnreachableNodeFormatter.ExplainUnrestorable(model) is { } why)
            yield return Subject + why;
        if (model.Origin is { ExtraCopies: > 0 } origin)
            yield return $"{Subject}{origin.Words}, so its target is higher";
        if (model.Missing is { } missing)
            yield return $"Incomplete: it was added with {Plural.Format(missing.Count, "file")} missing";
        if (isDiskMissing || (IsSingleCopyAccepted && model.Counted > 0)) yield break;
        if (ModelStatusText.DescribeObstacle(model) is { } obstacle) yield return obstacle;
    }
}
