using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>Renders the models on this node that are not in the catalogue.</summary>
internal static class UncataloguedModelsSection
{
    private const int MaxShown = 100;

    public static Html Render(IReadOnlyCollection<ModelInfo> models) => models.Count == 0 ? Html.None : Html.Of($"""
        <section class="models" aria-labelledby="unlisted">
        <h2 id="unlisted">On this node, but not in the catalogue</h2>
        <ul>{Html.Each(models.Take(MaxShown), RenderModel)}</ul>
        {(models.Count <= MaxShown ? Html.None : Html.Of($"""
            <p>And {models.Count - MaxShown} more: {ShellCommandMarkup.Inline("`weightswarm ls`")}</p>
            """))}
        </section>
        """);

    private static Html RenderModel(ModelInfo model) => Html.Of($"""
        <li class="model" data-key="{model.InfoHashV2}"><div class="name"><bdi>{model.Name}</bdi>
        <p class="small">{ByteSize.Format(model.BytesHeld)} here;
        {ShellCommandMarkup.Inline(UncataloguedModelMessages.Explain(model))}</p>
        <p class="small">{ShellCommandMarkup.Inline(UncataloguedModelMessages.FormatWarning(model))}</p>
        </div></li>
        """);
}
