using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// Attaches a model's download origin to its torrent as a web seed, and detaches it when no longer needed. Each
/// attachment uses a new URL, because the torrent engine never asks a URL again for a file that was missing there. Not
/// thread-safe.
/// </summary>
public sealed class WebSeedAttacher(
    OriginRegistry origins, WebSeedProxyServer proxy, ITorrentEngine engine) : IDisposable
{
    private string? _token;

    internal bool IsAttached => _token is not null;

    /// <summary>Adds or removes the download origin as a web seed, depending on whether its data is wanted.</summary>
    internal async Task UpdateAsync(
        string key, ModelContent metadata, bool wanted, CancellationToken cancellation)
    {
        wanted = wanted && origins.IsUsable(metadata.Entry);
        if (wanted == IsAttached) return;
        if (wanted)
        {
            await proxy.EnsureStartedAsync();
            _token = origins.IssueToken(metadata);
            if (_token is not null) await engine.AddWebSeedAsync(key, proxy.GetUrl(_token), cancellation);
            return;
        }
        var url = proxy.GetUrl(_token!);
        Dispose();
        await engine.RemoveWebSeedAsync(key, url, cancellation);
    }

    /// <summary>Revokes the web seed URL. Call when the engine has removed the torrent or is about to.</summary>
    public void Dispose()
    {
        if (_token is not null) origins.RevokeToken(_token);
        _token = null;
    }
}
