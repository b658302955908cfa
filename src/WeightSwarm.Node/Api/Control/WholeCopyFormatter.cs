using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Describes how many of a model's copies are whole, meaning that one node holds all slices.</summary>
public static class WholeCopyFormatter
{
    /// <summary>Returns a lower-case clause for a model that has at least one copy.</summary>
    public static string Describe(ModelHealth model) =>
        model.Whole == 0 ? "no copy is whole: the parts are spread over several nodes"
        : model.Whole < model.Counted
            ? $"{model.Whole} of {model.Counted} copies {(model.Whole == 1 ? "is" : "are")} whole; the remaining "
                + "parts are spread over several nodes"
        : model.Counted == 1 ? "one node holds the whole copy" : "each copy is whole on its own node";
}
