using WeightSwarm.Control.Replies;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Text about the models on this node that the catalogue does not list.</summary>
internal static class UncataloguedModelHints
{
    public static string Summarise(uint count) =>
        $"{Plural.Format(count, "model")} on this node {(count == 1 ? "is" : "are")} not in the catalogue, so no "
        + "copies are tracked or repaired: `weightswarm ls`";

    /// <summary>Explains the state of each uncatalogued model in a list, if there are any.</summary>
    public static void WriteHint(TextOutput text, IReadOnlyCollection<ModelInfo> models)
    {
        var states = models.Select(model => UncataloguedModelMessages.IsRefused(model)
                ? UncataloguedModelMessages.FormatRefusal(model) : UncataloguedModelMessages.Explain(model))
            .Where(state => state.Length > 0).Distinct().ToList();
        if (states.Count == 0) return;
        text.Line();
        foreach (var state in states) text.Line(state);
        text.Line("The network does not preserve models outside the catalogue, so yours may be the last copy.");
        if (models.Any(model => model.GetState() == ModelState.Withdrawn))
            text.Line($"Withdrawn models still use space. {RiskyRemedy.DeleteNow("MODEL")}.");
    }
}
