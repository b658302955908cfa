using System.Net.Sockets;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Fetches a model's git commit from the server that served its files, under the download's restrictions: the same
/// addresses are allowed, and the access token is sent to no other server.
/// </summary>
internal sealed class CommitFetcher(DaemonOptions options, DownloadOriginTracker origins, Clock clock)
{
    // The model is already downloaded, so a hub that keeps failing costs only the proof.
    private const int MaxAttempts = 4;

    // The server has to build the pack before it responds.
    private const long MinStallTimeoutMs = 10_000;

    private readonly GitCommitFetcher _source = new(clock);

    /// <summary>
    /// Fetches the commit (40 hexadecimal digits) and the trees that lead to the files. The model is ORG/MODEL as named
    /// on the server, and the token may be empty. <paramref name="folder"/> is scratch space for git, on a disk with
    /// free space, and is deleted afterwards.
    /// </summary>
    /// <exception cref="GitException">The commit cannot be fetched.</exception>
    /// <exception cref="IOException">A disk error occurred, or the hub's address is not allowed.</exception>
    public async Task<GitCommitProof> FetchAsync(
        HuggingFaceServer hub, string model, string token, string commit, IReadOnlyList<string> paths, string folder,
        Action<string> onRetry, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var addresses = await HuggingFaceClient.ResolveAddressesAsync(hub, options, cancellation);
                var remote = new GitRemote(hub.GetGitUrl(model), token, addresses)
                {
                    Connector = options.IsBound ? new BoundConnector(options) : null,
                };
                return await _source.FetchAsync(
                    remote, commit, paths, folder,
                    TimeSpan.FromMilliseconds(Math.Max(MinStallTimeoutMs, origins.Timings.OriginStallMs)),
                    cancellation);
            }
            catch (Exception e) when (e is GitException { IsFinal: false } or SocketException && attempt < MaxAttempts)
            {
                onRetry(e.Message);
                await Task.Delay(
                    TimeSpan.FromMilliseconds(Backoff.Compute(origins.Timings.OriginRetryMs, attempt)), clock.Time,
                    cancellation);
            }
            catch (SocketException e)
            {
                throw new GitException($"cannot resolve {hub}: {e.Message}", e);
            }
        }
    }
}
