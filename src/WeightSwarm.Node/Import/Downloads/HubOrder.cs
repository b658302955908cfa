namespace WeightSwarm.Node.Import.Downloads;

/// <summary>What was asked for of a hub.</summary>
/// <param name="Model">ORG/MODEL[@REVISION], or the address of its page.</param>
/// <param name="Revision">A branch, a tag or a commit, where the model does not name it; may be empty.</param>
/// <param name="Hub">Its address; empty: see <paramref name="Endpoint"/>.</param>
/// <param name="Endpoint">What the owner's HF_ENDPOINT says; may be empty.</param>
/// <param name="Files">Patterns of the files that are wanted; none: all.</param>
/// <param name="Licence">As people write it; empty: as the hub says.</param>
/// <param name="Copies">0: the network's.</param>
/// <param name="Force">Preserve structurally broken weight files, too.</param>
/// <param name="Token">Opens gated models; never written anywhere. Empty: none.</param>
internal sealed record HubOrder(
    string Model, string Revision, string Hub, string Endpoint, IReadOnlyCollection<string> Files, string Licence,
    int Copies, bool Force, string Token)
{
    /// <summary>The model alone: records print all that they have, and one of these is secret.</summary>
    public override string ToString() => Model;
}
