using WeightSwarm.Core.Announcing;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>Lists what this node may announce in the DHT: its public torrents, and its findable names.</summary>
internal sealed class AnnouncedModelLister(SwarmHandle swarm, ReplicaTable table, FindableModels findable)
{
    /// <summary>Returns the models in no particular order. A gateway's models have only names.</summary>
    public async Task<List<AnnouncedModel>> ListAsync(CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var names = findable.ListNames(snapshot).SelectMany(named => named, (named, name) => new DhtKey(
            Convert.ToHexStringLower(FinderProtocol.GetDhtKey(name)), DhtKeyKind.Name, named.Key, name));
        var torrents = table.Models.Where(model => IsPublic(model.Value))
            .SelectMany(model => DhtKey.ListForTorrents(
                model.Value.Entry, model.Value.V1Key, snapshot?.View?.Find(model.Key)?.Origin.HasChanged == true));
        var announcers = ListAnnouncers(snapshot);
        return
        [
            .. names.Concat(torrents).GroupBy(key => key.Model).Select(
                keys => new AnnouncedModel(keys.Key, [.. keys], Rate(keys.Key, keys.First().Kind == DhtKeyKind.Name))),
        ];

        // A member that is not findable would leave the name unannounced.
        AnnouncePriority Rate(Hash256 id, bool hasName) => snapshot?.View?.Find(id) is not { } model ? default
            : AnnouncePriority.Compute(
                model, snapshot.View.Policy, snapshot.Self,
                node => announcers.Contains(node) && !(hasName && snapshot.Nodes[node].Unfindable));
    }

    /// <summary>Makes the final check of a key, because the list may be minutes old.</summary>
    public async Task<bool> MayAnnounceAsync(DhtKey key, CancellationToken cancellation) => key.Kind == DhtKeyKind.Name
        ? await findable.MayAnnounceAsync(key.Subject, cancellation)
        : table.Models.TryGetValue(key.Model, out var replica) && IsPublic(replica);

    private static bool IsPublic(LocalReplica replica) => replica is { IsShared: true, IsPrivate: false };

    private static HashSet<NodeId> ListAnnouncers(SwarmSnapshot? snapshot) =>
        snapshot?.GetReachability(snapshot.Now) is not { } reach ? []
        : [.. new OutsiderReach(reach).ListOpenNodes(snapshot.Nodes).Where(node => !reach.View.Nodes[node].IsAway)];
}
