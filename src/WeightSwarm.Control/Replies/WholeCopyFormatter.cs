using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Describes how many of a model's copies are whole, meaning that one node holds all slices.</summary>
public static class WholeCopyFormatter
{
    /// <summary>
    /// Says, in lower case, whether a model's copies are each on one node or spread over several. The model must have
    /// at least one copy.
    /// </summary>
    public static string Describe(ModelHealth model) =>
        model.Whole == 0 ? "no single node holds a complete copy: the data is spread over several nodes"
        : model.Whole < model.Counted
            ? $"{model.Whole} of {model.Counted} copies {(model.Whole == 1 ? "is" : "are")} complete on one node; "
                + "the other copies are spread over several nodes"
        : model.Counted == 1 ? "one node holds all of it" : "each copy is complete on one node";
}
