namespace WeightSwarm.Node.State.Store;

/// <summary>An earlier commit that version 0.6 published without a preview, and that history now leaves out.</summary>
/// <param name="Model">The id of the model to which it is attached.</param>
/// <param name="Revision">The commit, with a suffix if only some of its files were selected.</param>
/// <param name="Hub">The server that it came from, if the owner is not known to have chosen it; else empty.</param>
/// <param name="FileProblem">What is wrong with its files, on one line; empty if nothing is.</param>
public sealed record UnreviewedCommit(Hash256 Model, string Revision, string Hub, string FileProblem)
{
    /// <summary>Parses a line from <see cref="Format"/>; null if it is damaged.</summary>
    internal static UnreviewedCommit? Parse(string line) =>
        line.Split(' ', 4) is [var id, var revision, var hub, var problem] && Hash256.TryParseHex(id, out var model)
            ? new(model, revision, hub, problem) : null;

    internal string Format() => $"{Model} {Revision} {Hub} {FileProblem}";
}
