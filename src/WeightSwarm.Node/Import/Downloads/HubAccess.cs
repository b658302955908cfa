using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>The hub that a job downloads from, and the means to reach it. Never stored or shown in full.</summary>
/// <param name="Hub">The hub's URL without a trailing slash.</param>
/// <param name="Token">The access token for this hub; may be empty.</param>
/// <param name="Proxy">The proxy variables of the command that started the job.</param>
internal sealed record HubAccess(string Hub, string Token, ProxyVariables Proxy)
{
    /// <summary>Whether the job was resumed after a restart, which loses the token and the proxy's password.</summary>
    public bool IsRestored { get; init; }

    public HuggingFaceServer Server => new(new Uri(Hub + "/"));

    /// <summary>Returns only the hub, because the default method would print the access token.</summary>
    public override string ToString() => Hub;
}
