using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>The models that this node keeps alive, those at risk first, with their copies.</summary>
internal static class ModelsSection
{
    private const int MaxShown = 100;
    // With more than that nobody would call a model safe, however many copies are wanted.
    private const double MaxLossOfSafe = 0.05;
    private static readonly string[] _risks = ["lost", "critical", "endangered", "thin", "safe"];

    /// <summary>The risk in one word; but nothing is called safe that will be lost before long.</summary>
    public static string RiskOf(ModelHealth model) => model.Risk == "safe" && IsShortLived(model) ? "thin" : model.Risk;

    /// <summary>The gravest risk is the least.</summary>
    public static int OrderOf(string risk) => Array.IndexOf(_risks, risk);

    /// <param name="models">What <c>health</c> says.</param>
    /// <param name="reads">Of what is held here.</param>
    /// <param name="now">The local time.</param>
    public static Html Of(HealthReply models, IEnumerable<ModelReadInfo> reads, DateTimeOffset now)
    {
        var held = reads.ToDictionary(read => read.InfoHashV2);
        var mine = models.Models.Where(model => held.ContainsKey(model.InfoHashV2))
            .OrderBy(model => OrderOf(RiskOf(model))).ThenByDescending(model => model.Origin?.ExtraCopies > 0)
            .ThenBy(model => model.Counted).ThenBy(model => model.Name, StringComparer.Ordinal).ToList();
        return mine.Count == 0 ? Html.None : Html.Of($"""
            <section class="models" aria-labelledby="models">
            <h2 id="models">Models you keep alive</h2>
            <ul>{Html.Each(mine.Take(MaxShown), model => Of(model, held[model.InfoHashV2], now))}</ul>
            {(mine.Count <= MaxShown ? Html.None : Html.Of($"""
                <p>And {mine.Count - MaxShown} more that are no worse off: {Commands.In("`weightswarm health`")}</p>
                """))}
            {CopyDrawing.Legend()}
            </section>
            """);
    }

    private static Html Of(ModelHealth model, ModelReadInfo read, DateTimeOffset now)
    {
        var slash = model.Name.IndexOf('/', StringComparison.Ordinal) + 1;
        var (owner, name) = (model.Name[..slash], model.Name[slash..]);
        return Html.Of($"""
            <li class="model {RiskOf(model)}" data-key="{model.InfoHashV2}">
            <div class="name"><a href="/models/{model.InfoHashV2}"><bdi><span>{owner}</span>{name}</bdi></a>
            <p class="small">{ByteSize.Format(model.Bytes)}, {Here(model, read)}; read {Say.Ago(read.ReadMs, now)}</p>
            {Html.Each(Worries(model), worry => Html.Of($"""<p class="why">{Commands.In(worry)}.</p>"""))}
            </div>
            {CopyDrawing.Of(CopyCount.Of(model, read))}
            <p class="copies">{Copies(model)}</p>
            </li>
            """);
    }

    private static string Here(ModelHealth model, ModelReadInfo read) =>
        read.Slices == model.Slices ? "all of it here" : $"{read.Slices} of {model.Slices} parts here";

    /// <summary>What the number of copies does not say.</summary>
    private static IEnumerable<string> Worries(ModelHealth model)
    {
        if (model.Origin is { ExtraCopies: > 0 } origin) yield return $"It {origin.Words}, so more copies are wanted";
        if (model.WantedByNobody.Length > 0) yield return $"Nobody takes another copy: {model.WantedByNobody}";
        else if (IsShortLived(model))
            yield return model.HasSpareNode
                ? "Few copies for a year: more can be wanted with `weightswarm add --copies`"
                : "No spare node takes over when one goes: invite one with `weightswarm invite`";
        if (model.Missing is { } missing)
            yield return $"Incomplete: {Plural.Format(missing.Count, "file")} of it lacked when it was added";
    }

    private static bool IsShortLived(ModelHealth model) =>
        model is { HasLossWithinAYear: true, LossWithinAYear: > MaxLossOfSafe };

    private static Html Copies(ModelHealth model) => Html.Of($"""
        {model.Counted} of {model.TargetCopies} copies<span>{(
            model.Counted == 0 ? "no whole copy is left" : model.Counted == 1 ? "the last copy"
            : model.Fetching > 0 ? $"{model.Fetching} on the way" : "")}</span>
        """);
}
