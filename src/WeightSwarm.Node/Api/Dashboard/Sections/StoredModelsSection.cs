using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>Renders this node's models with their copies, those at risk first.</summary>
internal static class StoredModelsSection
{
    private const int MaxShown = 100;
    // A model with a higher yearly chance of loss is not shown as safe, even if it meets its target.
    private const double MaxSafeLossProbability = 0.05;
    private static readonly string[] _risks = ["lost", "critical", "endangered", "thin", "safe"];

    /// <summary>
    /// Returns a model's risk level for display. A "safe" model is shown as "thin" (too few copies) if its chance of
    /// loss within a year is too high, and an unreachable one as "endangered".
    /// </summary>
    public static string GetRisk(ModelHealth model) =>
        model.Risk == UnreachableHolderFormatter.Risk ? "endangered"
        : model.Risk == "safe" && IsShortLived(model) ? "thin" : model.Risk;

    /// <summary>Returns the sort order of a risk level, most severe first.</summary>
    public static int GetRiskOrder(string risk) => Array.IndexOf(_risks, risk);

    public static Html Render(HealthReply models, IEnumerable<ModelReadInfo> reads, DateTimeOffset now)
    {
        var held = reads.ToDictionary(read => read.InfoHashV2);
        var mine = models.Models.Where(model => held.ContainsKey(model.InfoHashV2))
            .OrderBy(model => GetRiskOrder(GetRisk(model))).ThenByDescending(model => model.Origin?.ExtraCopies > 0)
            .ThenBy(model => model.Counted).ThenBy(model => model.Name, StringComparer.Ordinal).ToList();
        return mine.Count == 0 ? Html.None : Html.Of($"""
            <section class="models" aria-labelledby="models">
            <h2 id="models">Models you keep alive</h2>
            <ul>{Html.Each(mine.Take(MaxShown), model => Render(model, held[model.InfoHashV2], now))}</ul>
            {(mine.Count <= MaxShown ? Html.None : Html.Of($"""
                <p>And {mine.Count - MaxShown} more at equal or lower risk:
                {ShellCommandMarkup.Inline("`weightswarm health`")}</p>
                """))}
            {CopyCountDiagram.RenderLegend()}
            </section>
            """);
    }

    private static Html Render(ModelHealth model, ModelReadInfo read, DateTimeOffset now)
    {
        var slash = model.Name.IndexOf('/', StringComparison.Ordinal) + 1;
        var (owner, name) = (model.Name[..slash], model.Name[slash..]);
        return Html.Of($"""
            <li class="model {GetRisk(model)}" data-key="{model.InfoHashV2}">
            <div class="name"><a href="/models/{model.InfoHashV2}"><bdi><span>{owner}</span>{name}</bdi></a>
            <p class="small">{ByteSize.Format(model.Bytes)}, {DescribeLocalShare(model, read)}; verified
            {DashboardTimeFormatter.FormatAge(read.ReadMs, now)}</p>
            {Html.Each(GetConcerns(model),
                concern => Html.Of($"""<p class="why">{ShellCommandMarkup.Inline(concern)}.</p>"""))}
            </div>
            {CopyCountDiagram.Render(ModelCopyCounts.FromHealth(model, read))}
            <p class="copies">{RenderCopies(model)}</p>
            </li>
            """);
    }

    private static string DescribeLocalShare(ModelHealth model, ModelReadInfo read) =>
        read.Slices == model.Slices ? "all parts here" : $"{read.Slices} of {model.Slices} parts here";

    /// <summary>Returns warnings about a model that its copy count does not convey, such as missing files.</summary>
    private static IEnumerable<string> GetConcerns(ModelHealth model)
    {
        if (UnreachableHolderFormatter.ExplainUnrestorable(model) is { } why) yield return $"This model {why}";
        if (model.Origin is { ExtraCopies: > 0 } origin)
            yield return $"This model {origin.Words}, so it needs more copies";
        if (model.WantedByNobody.Length > 0) yield return $"No node is making another copy: {model.WantedByNobody}";
        else if (IsShortLived(model))
            yield return model.HasSpareNode
                ? "Too few copies to be safe for a year: request more with `weightswarm add --copies`"
                : "No spare node can take over if one leaves: invite one with `weightswarm invite`";
        if (model.Missing is { } missing)
            yield return $"Incomplete: it was added with {Plural.Format(missing.Count, "file")} missing";
    }

    private static bool IsShortLived(ModelHealth model) =>
        model is { HasLossWithinAYear: true, LossWithinAYear: > MaxSafeLossProbability };

    private static Html RenderCopies(ModelHealth model) => Html.Of($"""
        {model.Counted} of {model.TargetCopies} copies<span>{(
            model.Counted == 0 ? "no complete copy is left" : model.Counted == 1 ? "the last copy"
            : model.Fetching > 0 ? $"{model.Whole} whole, {model.Fetching} downloading"
            : $"{model.Whole} whole")}</span>
        """);
}
