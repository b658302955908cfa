using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>Renders the models on this node that are not in the catalogue.</summary>
internal static class UncataloguedModelsSection
{
    private const int MaxShown = 5;

    public static Html Render(IReadOnlyList<ModelInfo> models, DashboardActionControls controls, DateTimeOffset now) =>
        models.Count == 0 ? Html.None : Html.Of($"""
        <section class="models" aria-labelledby="unlisted">
        <h2 id="unlisted">On this node, but not in the catalogue</h2>
        {ModelList.Render([.. models.Take(MaxShown).Select(model => new ModelRow(model, null, null))], controls, now)}
        {(models.Count <= MaxShown ? Html.None : Html.Of($"""
            <p class="more"><a href="/models?show=here">{models.Count - MaxShown} more among this node's models</a></p>
            """))}
        </section>
        """);
}
