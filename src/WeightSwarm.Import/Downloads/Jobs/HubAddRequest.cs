using WeightSwarm.Import.Add;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>
/// A request to download a model from Hugging Face or a compatible server and add it to the network. <c>Model</c> is
/// ORG/MODEL[@REVISION], or the URL of the model's page.
/// </summary>
public sealed record HubAddRequest(string Model, AddOptions Options)
{
    /// <summary>The server's URL; if empty, see <see cref="Endpoint"/>.</summary>
    public string Hub { get; init; } = "";

    /// <summary>The owner's HF_ENDPOINT; may be empty.</summary>
    public string Endpoint { get; init; } = "";

    /// <summary>Patterns of the files to download; empty for all. Excluded files are left out even so.</summary>
    public IReadOnlyCollection<string> Files { get; init; } = [];

    /// <summary>Access token for gated models; never stored. May be empty.</summary>
    public string Token { get; init; } = "";

    /// <summary>Whether to reject a gated model that the token can read, because the user has not named it.</summary>
    public bool SkipsGated { get; init; }

    /// <summary>The proxy environment variables (such as HTTPS_PROXY) of the user's <c>add</c> command.</summary>
    public ProxyEnvironmentVariables Proxy { get; init; } = ProxyEnvironmentVariables.None;

    /// <summary>The ids, or else names, of the repositories that a follow rule has reported as new owners.</summary>
    public IReadOnlyCollection<string> ReportedOwners { get; init; } = [];

    /// <summary>Sees the plan before anything is published, and may throw to prevent that.</summary>
    internal Func<HubAddPlan, Task>? Confirm { get; init; }

    /// <summary>Returns only the model name, because the default method would print the access token.</summary>
    public override string ToString() => Model;
}
