using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// Attaches the servers that sites or the torrent itself list to a temporary engine's torrent, and detaches those that
/// are backing off. <paramref name="find"/> is called on every update, since a site can change. Not thread-safe.
/// </summary>
internal sealed class ListedWebSeedAttacher(
    OriginRegistry origins, WebSeedProxyServer proxy, ITorrentEngine engine, WebSeedFiles files,
    Func<IEnumerable<ListedWebSeed>> find) : IDisposable
{
    private readonly Dictionary<string, ModelOriginState> _servers = [];

    // The engine opens one connection for each URL.
    private readonly Dictionary<(ModelOriginState Server, int Connection), string> _tokens = [];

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
        List<(ModelOriginState Server, int Connection)> wanted = [];
        foreach (var seed in find().Where(seed => needsOrigin || !seed.IsOrigin))
            if (GetState(seed) is { } state && origins.IsUsable(state.Server, state))
                wanted.AddRange(Enumerable.Range(0, seed.Connections).Select(connection => (state, connection)));
        foreach (var unwanted in _tokens.Keys.Except(wanted).ToList())
        {
            _tokens.Remove(unwanted, out var token);
            origins.RevokeToken(token!);
            await engine.RemoveWebSeedAsync(key, proxy.GetUrl(token!), cancellation);
        }
        // The engine uses the first URLs that it was given, so every server precedes any second connection.
        foreach (var added in wanted.Except(_tokens.Keys).OrderBy(one => one.Connection).ToList())
        {
            await proxy.EnsureStartedAsync();
            _tokens[added] = origins.IssueToken(added.Server);
            await engine.AddWebSeedAsync(key, proxy.GetUrl(_tokens[added]), cancellation);
        }
    }

    /// <summary>Revokes the web seeds' URLs. Call when the engine has removed the torrent.</summary>
    internal void RevokeAll()
    {
        foreach (var token in _tokens.Values) origins.RevokeToken(token);
        _tokens.Clear();
    }

    private ModelOriginState? GetState(ListedWebSeed seed)
    {
        var url = seed.OnlyFile?.AbsoluteUri ?? $"{seed.Url}";
        if (_servers.TryGetValue(url, out var known) || _servers.Count == ListedWebSeed.MaxServers) return known;
        var server = origins.GetServer(seed.Url, seed.Router.FindProxy(new Uri($"{seed.Url}")));
        return _servers[url] = new(files, seed.Url, server, new RestrictedHttpClient(seed.Router), seed.OnlyFile)
        {
            MaxBackoffMs = seed.MaxBackoffMs,
        };
    }
}
