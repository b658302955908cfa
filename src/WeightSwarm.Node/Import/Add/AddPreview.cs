using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add;

/// <summary>What adding one model would do.</summary>
/// <param name="Path">With which it is added alone.</param>
/// <param name="Plan">Its name, licence and files; null where it cannot be added.</param>
/// <param name="IsHeld">This node serves it already, unchanged.</param>
/// <param name="Alike">The catalogued model that it is, or is likely to be by its size; null: it would be new.</param>
/// <param name="Problem">Why it cannot be added; null where it can.</param>
internal sealed record AddPreview(string Path, AddPlan? Plan, bool IsHeld, Entry? Alike, ControlException? Problem)
{
    /// <summary>Other models that its card and settings name; null where it cannot be added.</summary>
    public RelatedModels? Related { get; init; }
}
