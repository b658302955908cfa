using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// Describes how many of a model's copies are each stored on a single node rather than spread over several, for the CLI
/// and the dashboard.
/// </summary>
public static class CompleteCopyCountFormatter
{
    /// <summary>
    /// Returns a lower-case clause that says how many of a model's copies are each stored on a single node. The model
    /// must have at least one copy.
    /// </summary>
    public static string Describe(ModelHealth model) =>
        model.Whole == 0 ? "no copy is whole: the parts are spread over several nodes"
        : model.Whole < model.Counted
            ? $"{model.Whole} of {model.Counted} copies {(model.Whole == 1 ? "is" : "are")} whole, held by a single "
                + "node; the rest is spread over several nodes"
        : model.Counted == 1 ? "one node holds the whole copy" : "every copy is whole, held by a single node";
}
