using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads;

/// <summary>
/// Records that a commit from a cache or a folder is public, while its hub can still say so. Only such commits are
/// findable by name.
/// </summary>
internal sealed class PublicCommitRecorder(
    CatalogueService catalogue, HuggingFaceClientFactory clients, SwarmHandle swarm, Clock clock)
{
    /// <summary>Whether the answer of this hub would count, and is still needed.</summary>
    public bool ShouldAsk(ModelCommit commit, HuggingFaceConnection access) =>
        !swarm.IsPrivate && !commit.IsKnownPublic() && PublicCommits.IsPublicHost(access.Server.Root.IdnHost);

    /// <summary>Asks a hub for a commit without a token, and amends this node's entry if it is not gated.</summary>
    /// <exception cref="CommandException">The hub is unreachable, or does not show the commit.</exception>
    public async Task RecordAsync(ModelCommit commit, HuggingFaceConnection access, CancellationToken cancellation)
    {
        var id = GitCommitProofVerifier.GetCommitId(commit.Revision)!;
        var target = new HuggingFaceModelReference(access.Server, commit.Repository, id);
        var http = clients.CreateHttpClient(access);
        using var client = new HuggingFaceClient(target, "", http, () => swarm.Timings, clock) { MaxAttempts = 1 };
        using var info = (await client.GetJsonAsync(target.Hub.GetInfoUrl(target.Model, id), cancellation)).Json;
        var model = HuggingFaceJsonParser.ReadModel(info.RootElement, target, hasToken: true);
        if (!model.IsGated && model.Commit == id)
            await catalogue.TryAmendAsync(commit.Entry, entry => commit.Amend(entry, wasPublic: true), cancellation);
    }
}
