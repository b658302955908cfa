using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>A download job's Hugging Face server, token and proxy. The secrets are never stored or shown.</summary>
/// <param name="Hub">The server's URL without a trailing slash.</param>
/// <param name="Token">The access token for this server; may be empty.</param>
/// <param name="Proxy">The proxy variables of the command that started the job.</param>
public sealed record HubConnection(string Hub, string Token, ProxyEnvironmentVariables Proxy)
{
    /// <summary>Whether the job was resumed after a restart, which loses the token and the proxy's password.</summary>
    internal bool IsRestored { get; init; }

    /// <summary>Whether someone else may have chosen the server, so that the rules for origins apply.</summary>
    internal bool IsFromCatalogue { get; init; }

    /// <summary>The proxy variables without credentials, which may be stored; null if there are none.</summary>
    internal ProxyEnvironmentVariables? StorableProxy =>
        Proxy == ProxyEnvironmentVariables.None ? null : Proxy.WithoutCredentials();

    internal HubServerUrl Server => new(new Uri(Hub + "/"));

    /// <summary>Returns only the server's URL, because the default method would print the access token.</summary>
    public override string ToString() => Hub;
}
