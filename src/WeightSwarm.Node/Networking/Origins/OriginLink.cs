using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// Attaches a torrent's origin to an engine as a web seed while it is needed. Each attachment uses a new path, because
/// the engine remembers what it found missing at a path. Not thread-safe.
/// </summary>
internal sealed class OriginLink(OriginTracker origins, WebSeedShim shim, ITorrentEngine engine) : IDisposable
{
    private string? _token;

    /// <summary>Attaches or detaches the origin, depending on whether its data is currently wanted.</summary>
    public async Task UpdateAsync(string key, ModelContent content, bool wanted, CancellationToken cancellation)
    {
        wanted = wanted && origins.IsUsable(content.Entry);
        if (wanted == (_token is not null)) return;
        if (wanted)
        {
            _token = origins.IssueToken(content);
            if (_token is not null) await engine.AddWebSeedAsync(key, shim.GetUrl(_token), cancellation);
            return;
        }
        var url = shim.GetUrl(_token!);
        Dispose();
        await engine.RemoveWebSeedAsync(key, url, cancellation);
    }

    /// <summary>Revokes the path. Call when the engine has removed the torrent or is about to.</summary>
    public void Dispose()
    {
        if (_token is not null) origins.RevokeToken(_token);
        _token = null;
    }
}
