using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add;

/// <summary>The predicted result of adding one model.</summary>
/// <param name="Path">The model's own path, which may be inside the requested one.</param>
/// <param name="Plan">Name, licence and files; null if the model cannot be added.</param>
/// <param name="IsHeld">Whether this node already serves the model, unchanged.</param>
/// <param name="Match">The catalogue entry under which this node serves the files, or else one with the same file count
/// and size; null if the model is new.</param>
/// <param name="Problem">Why the model cannot be added; null if it can.</param>
internal sealed record AddModelPreview(
    string Path, AddModelPlan? Plan, bool IsHeld, CatalogueEntry? Match, CommandException? Problem)
{
    /// <summary>The models that the model card and configuration refer to; null if <c>Problem</c> is set.</summary>
    public RelatedModels? Related { get; init; }

    /// <summary>The result of inspecting the files; null if the model is held or cannot be added.</summary>
    public ModelInspectionResult? Inspection { get; init; }
}
