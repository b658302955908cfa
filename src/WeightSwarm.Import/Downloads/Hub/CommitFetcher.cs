using System.Net.Sockets;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// Fetches a model's Git commit from the server that served its files. Uses the download's allowed addresses and proxy,
/// and sends the access token to no other server. Retries after an outage or a rate limit, but not after a refusal.
/// </summary>
public sealed class CommitFetcher(DaemonOptions options, OriginRegistry origins, Clock clock)
{
    // With the delay doubling up to a minute, these attempts outlast a rate limit window of five minutes.
    private const int MaxRateLimitedAttempts = 11, MaxDoublings = 6;

    // The server has to build the pack before it responds.
    private const long MinStallTimeoutMs = 10_000;

    private readonly GitCommitFetcher _source = new(clock);

    /// <summary>The attempts before giving up, which loses only the commit proof.</summary>
    internal int MaxAttempts { get; init; } = 4;

    /// <summary>Whether to wait and retry when the server reports a rate limit. This can take minutes.</summary>
    internal bool WaitsForRateLimit { get; init; }

    private TimeSpan StallTimeout =>
        TimeSpan.FromMilliseconds(Math.Max(MinStallTimeoutMs, origins.Timings.OriginStallMs));

    /// <summary>
    /// Fetches the commit (40 hexadecimal digits) and the trees that lead to the files. The model is ORG/MODEL as named
    /// on the server. <paramref name="folder"/> is scratch space for git, on a disk with free space, and is deleted
    /// afterwards.
    /// </summary>
    /// <exception cref="GitException">The commit cannot be fetched.</exception>
    /// <exception cref="IOException">A disk error occurred, or the server's address is not allowed.</exception>
    internal Task<GitCommitProof> FetchAsync(
        HubConnection access, string model, string commit, IReadOnlyList<string> paths, string folder,
        Action<string> onRetry, CancellationToken cancellation) => RetryAsync(
        access, model,
        async remote =>
            CommitMessageCheck.Run(await _source.FetchAsync(remote, commit, paths, folder, StallTimeout, cancellation)),
        onRetry, cancellation);

    /// <summary>Like <see cref="FetchAsync"/>, for a commit and its ancestors up to a depth, in one request.</summary>
    internal Task<FetchedCommits> FetchHistoryAsync(
        HubConnection access, string model, string commit, int depth, CancellationToken cancellation) =>
        RetryAsync(
            access, model,
            remote => _source.FetchHistoryAsync(
                remote, commit, depth, GitCommitFetcher.CreateTemporaryFolder(), StallTimeout, cancellation),
            onRetry: _ => { }, cancellation);

    private async Task<T> RetryAsync<T>(
        HubConnection access, string model, Func<GitRemote, Task<T>> fetch, Action<string> onRetry,
        CancellationToken cancellation)
    {
        for (var attempt = 1; ;)
        {
            try
            {
                return await fetch(await CreateRemoteAsync(access, model, cancellation));
            }
            catch (GitException e) when (e.Status == HttpStatusCode.Unauthorized && access.Token.Length > 0)
            {
                // A public model needs no token.
                access = access with { Token = "" };
            }
            catch (Exception e) when (IsTemporary(e) && attempt < GetMaxAttempts(e))
            {
                onRetry(e.Message);
                var delayMs = Backoff.Compute(origins.Timings.OriginRetryMs, Math.Min(attempt++, MaxDoublings));
                await Task.Delay(TimeSpan.FromMilliseconds(delayMs), clock.Time, cancellation);
            }
            catch (SocketException e)
            {
                throw new GitException($"cannot reach {access.Hub}: {e.Message}", e);
            }
        }
    }

    private static bool IsTemporary(Exception error) =>
        error is GitException { IsFinal: false, IsRefusal: false } or SocketException;

    private int GetMaxAttempts(Exception error) =>
        WaitsForRateLimit && error is GitException { Status: HttpStatusCode.TooManyRequests }
            ? MaxRateLimitedAttempts : MaxAttempts;

    private async Task<GitRemote> CreateRemoteAsync(
        HubConnection access, string model, CancellationToken cancellation)
    {
        var url = access.Server.GetGitUrl(model);
        var router = access.IsFromCatalogue ? origins.CreateRouter()
            : HubClient.CreateRouter(access.Server, options.WithCallerProxy(access.Proxy));
        var proxy = router.SelectProxy(url);
        var addresses = await (proxy is null
            ? router.ResolveAllowedAsync(url.DnsSafeHost, cancellation)
            : router.ResolveProxyAsync(proxy, cancellation));
        var needsConnector = options.IsBound || options.OnlyIPv4 || proxy is not null;
        return new GitRemote(url, access.Token, addresses)
        {
            Connector = needsConnector ? new InterfaceBoundConnector(options) : null,
            Proxy = proxy,
        };
    }
}
