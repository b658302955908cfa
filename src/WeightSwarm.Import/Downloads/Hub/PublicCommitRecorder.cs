using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// Records that a commit from a cache or a folder is public, while its hub can still say so. Only such commits are
/// findable by name.
/// </summary>
public sealed class PublicCommitRecorder(
    CatalogueService catalogue, HubClientFactory clients, ProofHubSelector hubs, SwarmHandle swarm,
    NodeStore store, Clock clock)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    /// <summary>Whether the answer of this hub would count, and is still needed.</summary>
    internal bool ShouldAsk(ModelCommit commit, HubConnection access) =>
        !swarm.IsPrivate && !commit.IsKnownPublic() && PublicCommits.IsPublicHost(access.Server.Root.IdnHost);

    /// <summary>Asks a hub for a commit without a token, and amends this node's entry if it is not gated.</summary>
    /// <exception cref="CommandException">The hub is unreachable, or does not show the commit.</exception>
    internal async Task RecordAsync(ModelCommit commit, HubConnection access, CancellationToken cancellation)
    {
        if (await AskAsync(commit.Repository, commit.Id, access, cancellation))
            await catalogue.TryAmendAsync(commit.Entry, entry => commit.Amend(entry, wasPublic: true), cancellation);
    }

    /// <summary>Whether an origin's hub offers the commit without a login; false if it gives no answer.</summary>
    internal async Task<bool> TryConfirmAsync(PublicOrigin origin, CancellationToken cancellation)
    {
        foreach (var access in hubs.List(origin))
        {
            using var timeout = new CancellationTokenSource(_timeout, clock.Time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
            try
            {
                var isOpen = await AskAsync(origin.Repository, origin.Commit, access, linked.Token);
                // An internal mirror may serve gated models to anyone.
                if (PublicCommits.IsPublicHost(access.Server.Root.IdnHost)) return isOpen;
            }
            catch (Exception e) when (e is CommandException or OperationCanceledException)
            {
                // Usually the hub has deleted the model.
                cancellation.ThrowIfCancellationRequested();
            }
        }
        return false;
    }

    /// <summary>Returns whether a commit is public, and remembers a repository that is gated.</summary>
    private async Task<bool> AskAsync(
        string repository, string id, HubConnection access, CancellationToken cancellation)
    {
        var target = new HubModelReference(access.Server, repository, id);
        var http = clients.CreateHttpClient(access);
        using var client = new HubClient(target, "", http, () => swarm.Timings, clock) { MaxAttempts = 1 };
        try
        {
            using var info = (await client.GetJsonAsync(target.Hub.GetInfoUrl(repository, id), cancellation)).Json;
            return HubJsonParser.ReadModel(info.RootElement, target, hasToken: false).Commit == id;
        }
        catch (CommandException e) when (e.Code is ErrorCode.Gated or ErrorCode.Private)
        {
            store.Values.GatedRepository(repository).SaveIfChanged(true);
            return false;
        }
    }
}
