using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>A git server from which a commit can be fetched.</summary>
/// <param name="Repository">An http or https URL without user information or a query.</param>
/// <param name="Token">A bearer token for the server, or empty.</param>
/// <param name="Addresses">The resolved addresses of the host, or of its proxy. Git connects only to these.</param>
public sealed record GitRemote(Uri Repository, string Token, IReadOnlyList<IPAddress> Addresses)
{
    /// <summary>Opens git's connections if the daemon is bound to an interface; null lets git connect.</summary>
    public InterfaceBoundConnector? Connector { get; init; }

    /// <summary>The proxy used to reach the Git server; null for none. Requires <see cref="Connector"/>.</summary>
    public ProxyEndpoint? Proxy { get; init; }
}

/// <summary>Uses git to obtain a commit's objects from a server or a local clone.</summary>
public sealed class GitCommitFetcher(Clock clock)
{
    // A commit without blobs is small, but a server that cannot filter them also sends the small files.
    private const long MaxFetchedBytes = 256 << 20;

    // The overall timeout, as a multiple of the stall timeout.
    private const int TimeoutFactor = 5;

    /// <summary>
    /// Fetches one commit (40 hex digits) and the trees that lead to <paramref name="paths"/>, without history, and
    /// without blobs if the server can filter them. <paramref name="folder"/> is scratch space for git, and is deleted
    /// afterwards. Fails if the server sends nothing for <paramref name="stallTimeout"/>.
    /// </summary>
    /// <exception cref="GitException">The commit cannot be fetched.</exception>
    public async Task<GitCommitProof> FetchAsync(
        GitRemote remote, string commit, IReadOnlyList<string> paths, string folder, TimeSpan stallTimeout,
        CancellationToken cancellation)
    {
        using var fetched = await FetchHistoryAsync(remote, commit, depth: 1, folder, stallTimeout, cancellation);
        return await fetched.GatherAsync(commit, paths, cancellation);
    }

    /// <summary>Like <see cref="FetchAsync"/>, for a commit and its ancestors. Depth 1 fetches no parent.</summary>
    /// <exception cref="GitException">The commits cannot be fetched.</exception>
    public async Task<FetchedCommits> FetchHistoryAsync(
        GitRemote remote, string commit, int depth, string folder, TimeSpan stallTimeout,
        CancellationToken cancellation)
    {
        var repository = new ScratchGitRepository(folder);
        try
        {
            await using var proxy = remote.Connector is { } connector
                ? new GitLoopbackProxy(remote, connector) : null;
            await repository.RunAsync(
                [
                    "fetch", "--quiet", FormattableString.Invariant($"--depth={depth}"), "--filter=blob:none",
                    "--no-tags", "--no-write-fetch-head", "--no-auto-maintenance", "--no-recurse-submodules",
                    remote.Repository.AbsoluteUri, commit,
                ],
                GetSettings(remote, proxy?.Url ?? "", stallTimeout), stallTimeout * TimeoutFactor, MaxFetchedBytes,
                clock.Time, cancellation);
            return new FetchedCommits(repository);
        }
        catch
        {
            repository.Dispose();
            throw;
        }
    }

    /// <summary>Reads a commit (40 hex digits) from a clone's objects folder, ignoring its configuration.</summary>
    /// <exception cref="GitException">The commit cannot be read.</exception>
    public static GitCommitProof Read(string objects, string commit, IReadOnlyList<string> paths)
    {
        using var repository = new ScratchGitRepository(CreateTemporaryFolder()) { Objects = objects };
        return Gather(repository, commit, paths, followsLinks: true);
    }

    /// <summary>Creates scratch space for git in the system's temporary folder.</summary>
    public static string CreateTemporaryFolder() => Directory.CreateTempSubdirectory("weightswarm-git-").FullName;

    internal static GitCommitProof Gather(
        ScratchGitRepository repository, string commit, IReadOnlyList<string> paths, bool followsLinks)
    {
        using var objects = new GitObjectReader(repository);
        if (objects.Read("commit", commit) is not { } bytes)
            throw new GitException($"git did not find commit {commit} in the repository");
        return GitCommitProof.Gather(
            bytes, paths, id => objects.Read("tree", id), id => followsLinks ? objects.Read("blob", id) : null);
    }

    private static IEnumerable<(string Name, string Value)> GetSettings(
        GitRemote remote, string proxy, TimeSpan stallTimeout)
    {
        var url = remote.Repository;
        yield return ("protocol.version", "2");
        yield return ("http.proxy", proxy);
        // A redirect would leak the token to another host.
        yield return ("http.followRedirects", "false");
        yield return ("http.lowSpeedLimit", "1");
        yield return ("http.lowSpeedTime", FormattableString.Invariant($"{Math.Ceiling(stallTimeout.TotalSeconds):0}"));
        // Git runs without the daemon's environment, but must trust the same certificates.
        if (Environment.GetEnvironmentVariable("SSL_CERT_FILE") is { Length: > 0 } file && File.Exists(file))
            yield return ("http.sslCAInfo", Path.GetFullPath(file));
        if (Environment.GetEnvironmentVariable("SSL_CERT_DIR") is { Length: > 0 } folder && Directory.Exists(folder))
            yield return ("http.sslCAPath", Path.GetFullPath(folder));
        if (remote.Proxy is null && Uri.CheckHostName(url.IdnHost) == UriHostNameType.Dns)
            yield return (
                "http.curloptResolve",
                FormattableString.Invariant($"{url.IdnHost}:{url.Port}:{string.Join(',', remote.Addresses)}"));
        if (remote.Token.Length > 0) yield return ("http.extraHeader", $"Authorization: Bearer {remote.Token}");
    }
}
