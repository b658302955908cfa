using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Import.Add;

/// <summary>
/// The result of an <c>add</c>: the model's catalogue entry, whether the same content was already catalogued, notes for
/// the owner, and the model's files.
/// </summary>
public sealed record AddModelResult(
    ModelCommit Commit, bool Existing, IReadOnlyList<string> Notes, IEnumerable<string> Paths)
{
    /// <summary>The result of inspecting the file headers; null if no file was read.</summary>
    public ModelInspectionResult? Inspection { get; init; }

    /// <summary>Whether this node already served the unchanged folder, so nothing was read.</summary>
    public bool AlreadyHeld { get; init; }

    /// <summary>Whether the network has the weights already, and the folder is not shared.</summary>
    public bool IsPreserved { get; init; } = Commit.IsAttached;

    /// <summary>Whether the shared files complete only some of the model's slices.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Whether a hub is about to be asked for the commit's proof or visibility.</summary>
    public bool IsHubPending { get; init; }

    /// <summary>Whether the model still awaits a curator's approval.</summary>
    public bool Proposed { get; init; }
}
