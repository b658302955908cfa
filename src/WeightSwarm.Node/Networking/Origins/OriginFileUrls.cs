using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// The URLs of a model's files at its download origin, with their latest redirect targets. Thread-safe. The token
/// (empty for none) is sent only to the origin's own server.
/// </summary>
public sealed class OriginFileUrls(OriginUrl origin, Func<int, (string Path, long Bytes)> fileAt, string token = "")
{
    private readonly ConcurrentDictionary<int, (Uri Target, long UntilMs)> _targets = new();

    /// <summary>The URL of a torrent's only file; null if files are found by their paths.</summary>
    internal Uri? OnlyFile { get; init; }

    /// <summary>Whether an access token was given.</summary>
    public bool HasToken => token.Length > 0;

    /// <summary>Whether the server has rejected the token, which is then no longer sent.</summary>
    public bool IsTokenRejected { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The path and size of the file at an index.</summary>
    public (string Path, long Bytes) this[int file] => fileAt(file);

    /// <summary>Returns a file's URL at the download origin, before any redirect.</summary>
    internal Uri GetOriginUrl(int file) => OnlyFile ?? origin.GetFileUrl(fileAt(file).Path);

    /// <summary>
    /// Returns the URL that last served a file, which is its own URL if there was no redirect; null if that is unknown
    /// or has expired.
    /// </summary>
    internal Uri? FindTarget(int file, long nowMs) =>
        _targets.TryGetValue(file, out var known) && nowMs < known.UntilMs ? known.Target : null;

    internal void SetTarget(int file, Uri target, long untilMs) => _targets[file] = (target, untilMs);

    internal void ForgetTarget(int file) => _targets.TryRemove(file, out _);

    /// <summary>Returns the reason that a response gives for its error, without the access token.</summary>
    internal string ReadReason(HttpResponseMessage response) => ServerReason.Read(response, token);

    /// <summary>Returns the access token for a URL; empty unless it is on the download origin's server.</summary>
    internal string GetToken(Uri url) =>
        !IsTokenRejected && url.GetLeftPart(UriPartial.Authority) == origin.Server ? token : "";
}
