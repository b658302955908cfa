using WeightSwarm.Node.Api.Dashboard.Markup;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>Renders the five most at-risk models that this node stores, and a link to the full list.</summary>
internal static class StoredModelsSection
{
    private const int MaxShown = 5;

    /// <summary><paramref name="held"/> must list the models most at risk first.</summary>
    public static Html Render(IReadOnlyList<ModelRow> held, DashboardActionControls controls, DateTimeOffset now) =>
        held.Count == 0 ? Html.None : Html.Of($"""
            <section class="models" aria-labelledby="models">
            <h2 id="models">Models you keep alive</h2>
            {ModelList.Render([.. held.Take(MaxShown)], controls, now)}
            {(held.Count <= MaxShown ? Html.None : Html.Of($"""
                <p class="more"><a href="/models?show=here">{held.Count - MaxShown} more at equal or lower risk</a></p>
                """))}
            {ModelReplicaCountDiagram.RenderLegend()}
            </section>
            """);
}
