using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>A request to download a model from Hugging Face or a compatible server and add it to the network.</summary>
/// <param name="Model">ORG/MODEL[@REVISION], or the URL of the model's page.</param>
/// <param name="Revision">A branch, tag or commit, if the model argument has none; may be empty.</param>
/// <param name="Hub">The server's URL; if empty, see <paramref name="Endpoint"/>.</param>
/// <param name="Endpoint">The owner's HF_ENDPOINT; may be empty.</param>
/// <param name="Files">Patterns of the files to download; empty for all files.</param>
/// <param name="Licence">Any common spelling; empty to use the one that the server lists.</param>
/// <param name="Copies">Target number of replicas; 0 uses the network's default.</param>
/// <param name="Force">Whether to accept structurally broken weight files.</param>
/// <param name="Token">Access token for gated models; never stored. May be empty.</param>
internal sealed record HuggingFaceAddRequest(
    string Model, string Revision, string Hub, string Endpoint, IReadOnlyCollection<string> Files, string Licence,
    int Copies, bool Force, string Token)
{
    /// <summary>Patterns of files to leave out, even if <see cref="Files"/> selects them.</summary>
    public IReadOnlyCollection<string> Exclude { get; init; } = [];

    /// <summary>The proxy environment variables (such as HTTPS_PROXY) of the user's <c>add</c> command.</summary>
    public ProxyEnvironmentVariables Proxy { get; init; } = ProxyEnvironmentVariables.None;

    /// <summary>Returns only the model name, because the default method would print the access token.</summary>
    public override string ToString() => Model;
}
