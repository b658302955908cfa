using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Says how many of a model's copies one node holds completely, for the CLI and the dashboard.</summary>
public static class CompleteCopyCountFormatter
{
    /// <summary>Describes a model that has at least one copy, as a clause in lower case.</summary>
    public static string Describe(ModelHealth model) =>
        model.Whole == 0 ? "no copy is whole: the parts are spread over several nodes"
        : model.Whole < model.Counted
            ? $"{model.Whole} of {model.Counted} copies {(model.Whole == 1 ? "is" : "are")} whole, held by a single "
                + "node; the rest is spread over several nodes"
        : model.Counted == 1 ? "one node holds the whole copy" : "every copy is whole, held by a single node";
}
