using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Explains the state of a model that the catalogue does not list.</summary>
public static class UncataloguedModelMessages
{
    /// <summary>Explains why a model is not in the catalogue, without a final full stop; empty if it is.</summary>
    public static string Explain(ModelInfo model) => model.GetState() switch
    {
        ModelState.Withdrawn when model.Seeded =>
            "withdrawn by whoever added it: still shared, but no new copies are made",
        ModelState.Withdrawn => "withdrawn by the founder: kept here, but not shared",
        ModelState.Proposed =>
            "proposed: shared, but other nodes make no copies until it is accepted into the catalogue",
        ModelState.Local =>
            "local: kept here, but not shared; `weightswarm network offer MODEL` offers it to the network",
        _ => "",
    };

    /// <summary>Warns that this node may have the last copy, and says how to delete a withdrawn model.</summary>
    public static string FormatWarning(ModelInfo model) => model.GetState() == ModelState.Withdrawn
        ? $"{RiskyRemedy.DeleteNow(model.InfoHashV2)}." : "Yours may be the last copy.";
}
