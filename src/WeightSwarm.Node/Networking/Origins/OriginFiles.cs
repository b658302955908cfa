using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// The files of one model at its origin, and where each was last redirected to. May be called from any thread.
/// </summary>
/// <param name="origin">Where they lie.</param>
/// <param name="fileAt">Path and length in bytes of a file, by its number.</param>
/// <param name="token">
/// Sent to the origin's own server alone, and to nobody that it redirects to; empty: none.
/// </param>
internal sealed class OriginFiles(Origin origin, Func<int, (string Path, long Bytes)> fileAt, string token = "")
{
    private readonly ConcurrentDictionary<int, (Uri Target, long UntilMs)> _targets = new();

    /// <summary>Path and length in bytes.</summary>
    public (string Path, long Bytes) this[int file] => fileAt(file);

    /// <summary>The file's own URL at the origin.</summary>
    public Uri HomeOf(int file) => origin.UrlOf(fileAt(file).Path);

    /// <summary>Where to ask for a file: where it was redirected to, or the origin.</summary>
    public Uri UrlOf(int file, long nowMs) =>
        _targets.TryGetValue(file, out var known) && nowMs < known.UntilMs ? known.Target : HomeOf(file);

    public bool IsRedirected(int file, Uri url) => _targets.TryGetValue(file, out var known) && known.Target == url;

    public void Redirected(int file, Uri target, long untilMs) => _targets[file] = (target, untilMs);

    public void ForgetTarget(int file) => _targets.TryRemove(file, out _);

    /// <summary>What a server is told to let us in; empty for any but the origin's.</summary>
    public string TokenFor(Uri url) => url.GetLeftPart(UriPartial.Authority) == origin.Server ? token : "";
}
