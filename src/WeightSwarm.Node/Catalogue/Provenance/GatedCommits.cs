using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>Reads the evidence that a commit needed a login. It overrules an owner, but not a hub.</summary>
public static class GatedCommits
{
    /// <summary>Whether a hub or the commit's model card has told this node so.</summary>
    public static bool IsGated(NodeStore store, string repository, string commit) =>
        store.Values.GatedRepository(repository).Get() || store.Values.GatedCommit(commit).Get();

    /// <summary>Like the other overload, and also considers the origin checks of all nodes.</summary>
    public static bool IsGated(NodeStore store, SwarmView? view, ModelCommit commit) =>
        IsGated(store, commit.Repository, commit.Id)
        || view?.Find(commit.ModelId)?.Origin.Watchers.Any(
            watcher => watcher.Finding is { State: OriginStatus.There, Detail: OriginCheckResult.AlwaysGated }) == true;
}
