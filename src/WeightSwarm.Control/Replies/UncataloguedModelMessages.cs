using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Explains the state of a model that the catalogue does not list.</summary>
public static class UncataloguedModelMessages
{
    private const string Refused = "refused";

    /// <summary>Whether the model is not in the catalogue because this node's proposal was refused.</summary>
    public static bool IsRefused(ModelInfo model) =>
        model.Refusal.Length > 0 && model.GetState() is (ModelState.Proposed or ModelState.Local);

    /// <summary>Returns a model's state as one word.</summary>
    public static string FormatState(ModelInfo model) => IsRefused(model) ? Refused : model.State;

    /// <summary>Names a refused model and the reason, without a final full stop.</summary>
    public static string FormatRefusal(ModelInfo model) => $"{model.GetLabel()} was {Explain(model)}";

    /// <summary>Explains why a model is not in the catalogue, without a final full stop; empty if it is.</summary>
    public static string Explain(ModelInfo model) => model.GetState() switch
    {
        ModelState.Withdrawn when model.Seeded =>
            "withdrawn by whoever added it: still shared, but no new copies are made",
        ModelState.Withdrawn => "withdrawn by the founder: kept here, but not shared",
        _ when IsRefused(model) => $"{Refused}: {model.Refusal.TrimEnd('.')}",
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
