using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add;

/// <summary>The predicted result of adding one model.</summary>
/// <param name="Path">The model's own path, which may be inside the requested one.</param>
/// <param name="Plan">Name, licence and files; null if the model cannot be added.</param>
/// <param name="Problem">Why the model cannot be added; null if it can.</param>
internal sealed record AddModelPreview(string Path, AddModelPlan? Plan, CommandException? Problem)
{
    /// <summary>The models that the model card and configuration refer to; null if <c>Problem</c> is set.</summary>
    public RelatedModels? Related { get; init; }

    /// <summary>The result of inspecting the files; null if the model is held or cannot be added.</summary>
    public ModelInspectionResult? Inspection { get; init; }
}
