using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>
/// The data for one row in the dashboard's lists of models. <c>Health</c> is null unless this node tracks the model's
/// replicas. <c>Read</c>, the scrub status, is null if this node stores none of the model.
/// </summary>
internal sealed record ModelRow(ModelInfo Model, ModelHealth? Health, ModelReadInfo? Read)
{
    // A model with a higher yearly chance of loss is not shown as safe, even if it meets its target.
    private const double MaxSafeLossProbability = 0.05;
    private static readonly string[] _risks = ["lost", "critical", "endangered", "thin", "safe", ""];

    /// <summary>
    /// The risk level for display; empty if unknown. "unreachable" is shown as "endangered", and "safe" as "thin" if
    /// the chance of loss within a year exceeds 5 %.
    /// </summary>
    public string Risk => Health is null ? "" : Health.Risk == UnreachableNodeFormatter.Risk ? "endangered"
        : Health.Risk == "safe" && IsShortLived ? "thin" : Health.Risk;

    /// <summary>Whether the owner has run <c>acknowledge single-copy</c>, accepting a network of one node.</summary>
    public bool IsSingleCopyAccepted { get; init; }

    private bool IsShortLived => Health is { HasLossWithinAYear: true, LossWithinAYear: > MaxSafeLossProbability };

    /// <summary>Returns rows, without licences, for the catalogued models stored here, most at risk first.</summary>
    public static List<ModelRow> ListHeld(HealthReply models, StatusReply node)
    {
        var held = node.Reads.ToDictionary(read => read.InfoHashV2);
        var isAccepted = AcceptsSingleCopy(node);
        var rows = models.Models.Where(model => held.ContainsKey(model.InfoHashV2)).Select(model => new ModelRow(
            new() { Name = model.Name, InfoHashV2 = model.InfoHashV2, Bytes = model.Bytes, Slices = model.Slices },
            model, held[model.InfoHashV2])
        { IsSingleCopyAccepted = isAccepted });
        return [.. OrderByRisk(rows).ThenBy(row => row.Model.Name, StringComparer.Ordinal)];
    }

    public static bool AcceptsSingleCopy(StatusReply node) =>
        node.Troubles.Any(diagnostic => diagnostic.Name == DiagnosticKinds.SingleCopy.Name);

    public static IOrderedEnumerable<ModelRow> OrderByRisk(IEnumerable<ModelRow> rows) => rows
        .OrderBy(row => Array.IndexOf(_risks, row.Risk)).ThenByDescending(row => row.Health?.Origin?.ExtraCopies > 0)
        .ThenBy(row => row.Health?.Counted);

    /// <summary>Returns warnings that the copy count does not convey, such as missing files.</summary>
    public IEnumerable<string> GetWarnings()
    {
        if (UncataloguedModelMessages.Explain(Model) is { Length: > 0 } state)
            yield return $"Not in the catalogue; {state}. Yours may be the last copy";
        if (Health is not { } model) yield break;
        if (UnreachableNodeFormatter.ExplainUnrestorable(model) is { } why) yield return $"This model {why}";
        if (model.Origin is { ExtraCopies: > 0 } origin)
            yield return $"This model {origin.Words}, so the network keeps extra copies";
        if (model.Missing is { } missing)
            yield return $"Incomplete: it was added with {Plural.Format(missing.Count, "file")} missing";
        if (IsSingleCopyAccepted && model.Counted > 0) yield break;
        if (model.WantedByNobody.Length > 0) yield return $"No node is making another copy: {model.WantedByNobody}";
        else if (IsShortLived)
            yield return model.HasSpareNode
                ? "The risk of loss within a year is high: request more copies with `weightswarm add --copies`"
                : "If a node leaves, no spare node can replace its copy: invite one with `weightswarm invite`";
    }
}
