using System.Net;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>Where a commit can be fetched from.</summary>
/// <param name="Repository">http or https; without a user or a query.</param>
/// <param name="Token">A bearer token for whoever answers there; empty: none.</param>
/// <param name="Addresses">What the host's name leads to: git connects to these and to no other.</param>
internal sealed record GitRemote(Uri Repository, string Token, IReadOnlyList<IPAddress> Addresses);

/// <summary>Gets a commit's own objects by the program git: from a hub, or from a clone on the disk.</summary>
internal sealed class CommitSource(Clock clock)
{
    // Without its files a commit is small; a server that cannot leave them out sends the small ones, too.
    private const long MaxFetched = 256 << 20;

    // So often a server may fall silent, and go on.
    private const int Silences = 5;

    /// <summary>Fetches one commit without its history, and without its files where the server can do that.</summary>
    /// <param name="remote">The server.</param>
    /// <param name="commit">40 hexadecimal digits.</param>
    /// <param name="paths">The model's files.</param>
    /// <param name="folder">For git, on a disk with some room; is deleted.</param>
    /// <param name="silence">A server that sends nothing for that long is given up.</param>
    /// <param name="cancellation">Ends the call.</param>
    /// <exception cref="GitException">It cannot be had.</exception>
    /// <exception cref="IOException">The disk refuses.</exception>
    public async Task<CommitProof> FetchAsync(
        GitRemote remote, string commit, IReadOnlyList<string> paths, string folder, TimeSpan silence,
        CancellationToken cancellation)
    {
        using var repository = new GitRepository(folder, clock.Time);
        await repository.RunAsync(
            [
                "fetch", "--quiet", "--depth=1", "--filter=blob:none", "--no-tags", "--no-write-fetch-head",
                "--no-auto-maintenance", "--no-recurse-submodules", remote.Repository.AbsoluteUri, commit,
            ],
            SettingsOf(remote, silence), silence * Silences, MaxFetched, cancellation);
        // A hub gives a link as the file that git keeps for it.
        return await Task.Run(() => Gather(repository, commit, paths, followsLinks: false), cancellation);
    }

    /// <summary>Reads one commit of a clone; its settings are not looked at.</summary>
    /// <param name="objects">The folder with the clone's objects.</param>
    /// <param name="commit">40 hexadecimal digits.</param>
    /// <param name="paths">The model's files.</param>
    /// <param name="cancellation">Ends the call.</param>
    /// <exception cref="GitException">It cannot be had.</exception>
    /// <exception cref="IOException">The disk refuses.</exception>
    public async Task<CommitProof> ReadAsync(
        string objects, string commit, IReadOnlyList<string> paths, CancellationToken cancellation)
    {
        var folder = Directory.CreateTempSubdirectory("weightswarm-git-").FullName;
        using var repository = new GitRepository(folder, clock.Time) { Objects = objects };
        return await Task.Run(() => Gather(repository, commit, paths, followsLinks: true), cancellation);
    }

    private static CommitProof Gather(
        GitRepository repository, string commit, IReadOnlyList<string> paths, bool followsLinks)
    {
        using var objects = new GitObjects(repository);
        if (objects.Read("commit", commit) is not { } bytes)
            throw new GitException($"git has no commit {commit} there");
        return CommitProof.Gather(
            bytes, paths, id => objects.Read("tree", id), id => followsLinks ? objects.Read("blob", id) : null);
    }

    private static IEnumerable<(string Name, string Value)> SettingsOf(GitRemote remote, TimeSpan silence)
    {
        var url = remote.Repository;
        yield return ("protocol.version", "2");
        yield return ("http.proxy", "");
        // A token would go along to wherever it is redirected.
        yield return ("http.followRedirects", "false");
        yield return ("http.lowSpeedLimit", "1");
        yield return ("http.lowSpeedTime", FormattableString.Invariant($"{Math.Ceiling(silence.TotalSeconds):0}"));
        if (Uri.CheckHostName(url.IdnHost) == UriHostNameType.Dns)
            yield return (
                "http.curloptResolve",
                FormattableString.Invariant($"{url.IdnHost}:{url.Port}:{string.Join(',', remote.Addresses)}"));
        if (remote.Token.Length > 0) yield return ("http.extraHeader", $"Authorization: Bearer {remote.Token}");
    }
}
