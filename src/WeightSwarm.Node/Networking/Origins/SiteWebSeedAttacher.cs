using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>A server that a published site names for a model's files.</summary>
/// <param name="Url">The folder of the model's files.</param>
/// <param name="Router">The site's rules for addresses and proxies, which apply to every server that it names.</param>
/// <param name="IsOrigin">True for the model's origin, which is asked only if needed; false for a gateway.</param>
public sealed record SiteWebSeed(OriginUrl Url, OutboundHttpConnector Router, bool IsOrigin)
{
    /// <summary>Limits the wait after any failure but corrupt data, even if the server asks for more.</summary>
    public long MaxBackoffMs { get; init; } = long.MaxValue;
}

/// <summary>
/// Attaches the gateways and origins that sites name to a temporary engine's torrent, and detaches those that are
/// backing off. <paramref name="find"/> is called on every update, since a site can change. Not thread-safe.
/// </summary>
public sealed class SiteWebSeedAttacher(
    OriginRegistry origins, WebSeedProxyServer proxy, ITorrentEngine engine, ModelContent content,
    Func<IEnumerable<SiteWebSeed>> find) : IDisposable
{
    private const int MaxServers = 32;

    private readonly Dictionary<string, ModelOriginState> _servers = [];
    private readonly Dictionary<ModelOriginState, string> _tokens = [];

    /// <summary>Each server that was asked, as its scheme, host and port, with its last error if it has one.</summary>
    public IEnumerable<(string Server, OriginError? Error)> Asked => _servers.Values.Select(
        state => (state.Origin.Server, state.Health.LastError ?? state.Server.Health.LastError));

    /// <inheritdoc/>
    public void Dispose()
    {
        RevokeAll();
        foreach (var state in _servers.Values) state.Client.Dispose();
    }

    internal async Task UpdateAsync(string key, bool needsOrigin, CancellationToken cancellation)
    {
        var wanted = find().Where(seed => needsOrigin || !seed.IsOrigin).Select(GetState).OfType<ModelOriginState>()
            .Where(state => origins.IsUsable(state.Server, state)).ToHashSet();
        foreach (var state in _tokens.Keys.Except(wanted).ToList())
        {
            _tokens.Remove(state, out var token);
            origins.RevokeToken(token!);
            await engine.RemoveWebSeedAsync(key, proxy.GetUrl(token!), cancellation);
        }
        foreach (var state in wanted.Except(_tokens.Keys).ToList())
        {
            await proxy.EnsureStartedAsync();
            _tokens[state] = origins.IssueToken(state);
            await engine.AddWebSeedAsync(key, proxy.GetUrl(_tokens[state]), cancellation);
        }
    }

    /// <summary>Revokes the web seeds' URLs. Call when the engine has removed the torrent.</summary>
    internal void RevokeAll()
    {
        foreach (var token in _tokens.Values) origins.RevokeToken(token);
        _tokens.Clear();
    }

    private ModelOriginState? GetState(SiteWebSeed seed)
    {
        if (_servers.TryGetValue($"{seed.Url}", out var known) || _servers.Count == MaxServers) return known;
        var server = origins.GetServer(seed.Url, seed.Router.FindProxy(new Uri($"{seed.Url}")));
        return _servers[$"{seed.Url}"] = new(content, seed.Url, server, new RestrictedHttpClient(seed.Router))
        {
            MaxBackoffMs = seed.MaxBackoffMs,
        };
    }
}
