using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add;

/// <summary>The predicted result of adding one model.</summary>
/// <param name="Path">The path that adds only this model.</param>
/// <param name="Plan">Name, licence and files; null if the model cannot be added.</param>
/// <param name="IsHeld">Whether this node already serves the model, unchanged.</param>
/// <param name="Match">The catalogued model that matches exactly or by size; null if the model would be new.</param>
/// <param name="Problem">Why the model cannot be added; null if it can.</param>
internal sealed record AddModelPreview(
    string Path, AddModelPlan? Plan, bool IsHeld, Entry? Match, ControlException? Problem)
{
    /// <summary>Other models named in the card and configuration files; null if this one cannot be added.</summary>
    public RelatedModels? Related { get; init; }
}
