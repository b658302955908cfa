using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// Attaches servers to a torrent as web seeds, and detaches them when no longer needed. Each attachment uses new URLs,
/// because the torrent engine never asks a URL again for a file that was missing there. Not thread-safe.
/// </summary>
public sealed class WebSeedAttacher(
    OriginRegistry origins, WebSeedProxyServer proxy, ITorrentEngine engine) : IDisposable
{
    // The engine opens one connection for each URL.
    private readonly Dictionary<(ModelOriginState Server, int Connection), string> _tokens = [];

    internal bool IsAttached => _tokens.Count > 0;

    /// <summary>Revokes the web seeds' URLs. Call when the engine has removed the torrent or is about to.</summary>
    public void Dispose()
    {
        foreach (var token in _tokens.Values) origins.RevokeToken(token);
        _tokens.Clear();
    }

    /// <summary>Attaches exactly these servers, each with a number of connections.</summary>
    internal async Task UpdateAsync(
        string key, IEnumerable<(ModelOriginState Server, int Connections)> servers, CancellationToken cancellation)
    {
        List<(ModelOriginState Server, int Connection)> wanted =
            [.. servers.SelectMany(one => Enumerable.Range(0, one.Connections).Select(index => (one.Server, index)))];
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
}
