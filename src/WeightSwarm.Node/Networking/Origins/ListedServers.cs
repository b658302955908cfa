namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// The state of the servers that sites or the torrent itself list for one download. <paramref name="find"/> is called
/// each time, since a site can change. Not thread-safe.
/// </summary>
internal sealed class ListedServers(
    OriginRegistry origins, WebSeedFiles files, Func<IEnumerable<ListedWebSeed>> find) : IDisposable
{
    private readonly Dictionary<string, ModelOriginState> _servers = [];

    /// <summary>Each server that was asked, as its scheme, host and port, with its last error if it has one.</summary>
    public IEnumerable<(string Server, OriginError? Error)> Asked => _servers.Values.Select(
        state => (state.Origin.Server, state.Health.LastError ?? state.Server.Health.LastError));

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var state in _servers.Values) state.Client.Dispose();
    }

    /// <summary>Lists the servers to ask now, which leaves out those that are backing off.</summary>
    public IEnumerable<(ModelOriginState Server, int Connections)> ListUsable(bool needsOrigin)
    {
        foreach (var seed in find().Where(seed => needsOrigin || !seed.IsOrigin))
            if (GetState(seed) is { } state && origins.IsUsable(state.Server, state))
                yield return (state, seed.Connections);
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
