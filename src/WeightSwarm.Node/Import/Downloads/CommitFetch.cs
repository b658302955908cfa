using System.Net.Sockets;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Fetches the commit of a model from the hub that its files came from, under the same rules: the same addresses, and
/// the token for nobody else.
/// </summary>
internal sealed class CommitFetch(DaemonOptions options, OriginBook origins, Clock clock)
{
    // The model is here already: a hub that goes on failing costs it its proof, and no more than that.
    private const int MaxAttempts = 4;

    // A server has to put the commit together before it answers.
    private const long LeastSilenceMs = 10_000;

    private readonly CommitSource _source = new(clock);

    /// <summary>The commit with the folders on the way to the files.</summary>
    /// <param name="hub">The hub.</param>
    /// <param name="model">ORG/MODEL, as it is called there.</param>
    /// <param name="token">As the hub may have it; empty: none.</param>
    /// <param name="commit">40 hexadecimal digits.</param>
    /// <param name="paths">The model's files.</param>
    /// <param name="folder">For git, on a disk with some room; is deleted.</param>
    /// <param name="wait">Told why it has to try again.</param>
    /// <param name="cancellation">Ends the call.</param>
    /// <exception cref="GitException">It cannot be had.</exception>
    /// <exception cref="IOException">The disk refuses, or the hub's address is not allowed.</exception>
    public async Task<CommitProof> FetchAsync(
        Hub hub, string model, string token, string commit, IReadOnlyList<string> paths, string folder,
        Action<string> wait, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var addresses = await HubClient.AddressesAsync(hub, options, cancellation);
                var remote = new GitRemote(hub.GitOf(model), token, addresses);
                return await _source.FetchAsync(
                    remote, commit, paths, folder,
                    TimeSpan.FromMilliseconds(Math.Max(LeastSilenceMs, origins.Pace.OriginStallMs)), cancellation);
            }
            catch (Exception e) when (e is GitException { IsFinal: false } or SocketException && attempt < MaxAttempts)
            {
                wait(e.Message);
                await Task.Delay(
                    TimeSpan.FromMilliseconds(origins.Pace.OriginRetryMs << attempt), clock.Time, cancellation);
            }
            catch (SocketException e)
            {
                throw new GitException($"{hub} cannot be found: {e.Message}", e);
            }
        }
    }
}
