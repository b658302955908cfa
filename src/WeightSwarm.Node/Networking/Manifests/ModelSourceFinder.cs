using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Transfers;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using static WeightSwarm.Core.Replication.Planning.Counting.ReplicaAvailability;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>Finds the current sources of a model's pieces from gossip alone, without a tracker or the DHT.</summary>
public static class ModelSourceFinder
{
    private const int EnoughHolders = 2, MaxAsked = 16;

    /// <summary>
    /// Takes a snapshot for finding one model's sources, and for nothing else. If the model is only proposed, the view
    /// has just that model, with its proposers as the holders.
    /// </summary>
    public static async Task<SwarmSnapshot?> GetSourceSnapshotAsync(
        this SwarmHandle swarm, Hash256 model, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        return snapshot?.View?.Find(model) is not null ? snapshot : await swarm.QueryAsync(AddProposers, cancellation);

        SwarmSnapshot? AddProposers(SwarmCore? core)
        {
            var proposals = core?.Proposals.Where(p => p.Entry.ModelId == model && p.Proposer != core.Self).ToList();
            if (core?.View is not { } view || proposals is not [_, ..]) return core?.Snapshot;
            // Proposers may divide the same torrent differently.
            var entry = proposals.MaxBy(p => p.Entry.Slices)!.Entry;
            var holders = proposals.Select(p => p.Proposer).Where(view.Nodes.ContainsKey).Order()
                .Select(node => new ModelSlicesOnNode(node, SliceSet.All(entry.Slices), SliceSet.Empty, InPlace: true));
            return new SwarmSnapshot(core) { View = view with { Models = [new ModelView(entry, [.. holders], [])] } };
        }
    }

    /// <summary>Returns the BitTorrent addresses of other online nodes storing or fetching any of the model.</summary>
    internal static IReadOnlyList<IPEndPoint> GetSourceAddresses(SwarmSnapshot? snapshot, Hash256 model) =>
        [.. GetSourceNodes(snapshot, model).SelectMany(node => PeerAddressReader.GetTorrentAddresses(snapshot, node))];

    /// <summary>Returns the BitTorrent addresses of other online nodes that fetch the model behind NAT.</summary>
    internal static IEnumerable<IPEndPoint> GetFetcherAddressesBehindNat(SwarmSnapshot? snapshot, Hash256 model) =>
        GetFetchers(snapshot, model).Where(node => PeerAddressReader.IsBehindNat(snapshot, node))
            .SelectMany(node => PeerAddressReader.GetTorrentAddresses(snapshot, node));

    /// <summary>Whether another online node that stores or fetches any of the model cannot be dialled.</summary>
    internal static bool HasSourceBehindNat(SwarmSnapshot? snapshot, Hash256 model) =>
        GetSourceNodes(snapshot, model).Any(node => PeerAddressReader.IsBehindNat(snapshot, node));

    /// <summary>
    /// Returns the BitTorrent addresses of online, dialable nodes that store the model, for ordinary torrent clients.
    /// This node comes first, then those that store the most. Ties are broken differently for each model, so that no
    /// single node appears in every magnet link.
    /// </summary>
    public static IReadOnlyList<IPEndPoint> GetHolderAddresses(SwarmSnapshot? snapshot, Hash256 model)
    {
        if (snapshot?.View?.Find(model) is not { } view) return [];
        return [.. view.Holders
            .Where(h => h.Verified.Slices.Any(s => snapshot.View.GetAvailability(model, h, s) >= Readable))
            .Where(h => PeerAddressReader.GetGossipAddresses(snapshot, h.Node).Count > 0)
            .OrderByDescending(h => h.Node == snapshot.Self).ThenByDescending(h => h.Verified.Count)
            .ThenBy(h => Hash256.Compute([.. model.ToArray(), .. h.Node.Hash.ToArray()]))
            .SelectMany(h => PeerAddressReader.GetTorrentAddresses(snapshot, h.Node))];
    }

    /// <summary>
    /// Returns the other online nodes that can supply the model's metadata, even without its data. Silent ones are
    /// last.
    /// </summary>
    public static IReadOnlyList<NodeId> GetHolders(SwarmSnapshot? snapshot, Hash256 model)
    {
        if (snapshot?.View?.Find(model) is not { } view) return [];
        var nodes = view.Holders.Select(h => h.Node).Union(view.Commits.Reports.Keys)
            .Where(n => IsPresent(snapshot, n)).OrderBy(n => snapshot.View.Nodes[n].Silence is not null);
        if (nodes.Any() || !view.Entry.IsArriving) return [.. nodes];
        // Only the node that added the model has its metadata, and the founder's key may be on any node.
        var author = view.IsFounderEntry ? snapshot.Charter?.FounderNode : view.Author;
        var online = snapshot.View.Nodes.Keys.Where(n => IsPresent(snapshot, n));
        return [.. online.OrderBy(n => n != author).Take(MaxAsked)];
    }

    /// <summary>Returns the other nodes from which a model's data or metadata can be requested.</summary>
    public static async Task<IReadOnlyList<NodeId>> GetHoldersAsync(
        this SwarmHandle swarm, Hash256 model, CancellationToken cancellation) =>
        GetHolders(await swarm.GetSourceSnapshotAsync(model, cancellation), model);

    /// <summary>Returns the other nodes from which the whole model can be read.</summary>
    public static IReadOnlyList<NodeId> GetCompleteHolders(SwarmSnapshot? snapshot, Hash256 model) =>
        snapshot?.View is { } view && view.Find(model) is { } seen
            ? [.. seen.Holders.Where(h => h.Node != view.Self && Enumerable.Range(0, seen.Entry.Slices)
                .All(s => view.GetAvailability(model, h, s) >= Readable)).Select(h => h.Node)]
            : [];

    /// <summary>
    /// Returns the other nodes to download the <paramref name="wanted"/> slices from. A replica that failed an audit,
    /// or whose node is paused or silent, is tried only if a slice has no other source: it may still supply most
    /// pieces, and each is verified on arrival.
    /// </summary>
    internal static IEnumerable<NodeId> GetSources(SwarmSnapshot? snapshot, Hash256 model, IReadOnlyList<int> wanted)
    {
        if (snapshot?.View is not { } view || view.Find(model) is not { } seen) return [];
        var sourceless = view.GetSlicesWithFewerHolders(seen, 1, Fetchable);
        return view.GetOtherHolders(seen, wanted, Fetchable)
            .Concat(view.GetOtherHolders(seen, wanted.Where(sourceless.Contains), Offered))
            .Select(holder => holder.Node).Distinct();
    }

    /// <summary>Returns the model slices that neither this node nor any other node can supply now.</summary>
    public static SliceSet GetSlicesWithoutSource(SwarmSnapshot? snapshot, Hash256 model)
    {
        if (snapshot?.View is not { } view || view.Find(model) is not { } seen) return SliceSet.Empty;
        var own = seen.Holders.FirstOrDefault(h => h.Node == view.Self);
        return SliceSet.Create(view.GetSlicesWithFewerHolders(seen, 1, Fetchable).Slices
            .Where(s => own is null || view.GetAvailability(model, own, s) < Fetchable));
    }

    /// <summary>Returns a number for each slice of a model, equal for those that the same nodes can supply.</summary>
    internal static int[] GroupSlicesBySources(SwarmSnapshot? snapshot, Hash256 model)
    {
        if (snapshot?.View is not { } view || view.Find(model) is not { } seen) return [];
        // A collision only makes two groups take turns.
        return [.. Enumerable.Range(0, seen.Entry.Slices).Select(slice => view.GetOtherHolders(seen, [slice], Fetchable)
            .Aggregate(0, (hash, holder) => HashCode.Combine(hash, holder.Node)))];
    }

    /// <summary>
    /// Returns the slices for which <c>health</c> calls a model lost. An offline node's slices are not among them while
    /// they still count. Empty if only other nodes track the model.
    /// </summary>
    public static SliceSet GetLostSlices(SwarmSnapshot? snapshot, Hash256 model)
    {
        if (snapshot?.View is not { } view || view.Find(model) is not { } seen) return SliceSet.Empty;
        var mayBeLost = !GetSlicesWithoutSource(snapshot, model).IsEmpty;
        return mayBeLost ? ModelHealthReport.GetLostSlices(view, snapshot.Now, seen) : SliceSet.Empty;
    }

    /// <summary>Returns the slices that this node holds, without those whose disk is missing or hangs.</summary>
    public static SliceSet GetOwnReadableSlices(SwarmSnapshot? snapshot, Hash256 model)
    {
        var held = snapshot?.Held.GetValueOrDefault(model) ?? SliceSet.Empty;
        var own = snapshot?.View?.Find(model)?.Holders.FirstOrDefault(holder => holder.Node == snapshot.Self);
        return held.Except(own?.Unavailable ?? SliceSet.Empty);
    }

    /// <summary>If no node can supply all of a commit, names what some can instead; otherwise empty.</summary>
    public static string SuggestEarlier(SwarmSnapshot? snapshot, ModelCommit commit)
    {
        bool IsAvailable(ModelCommit one) => GetSlicesWithoutSource(snapshot, one.ModelId).IsEmpty;
        return IsAvailable(commit) ? ""
            : MainHistory.SuggestEarlier(commit, snapshot!.View!.Models.Select(model => model.Entry), IsAvailable);
    }

    /// <summary>Returns the slices that no other node has; all of them if the model is unknown.</summary>
    internal static SliceSet GetSlicesNotHeldByPeers(
        SwarmSnapshot? snapshot, CatalogueEntry entry, ReplicaAvailability atLeast = Readable) =>
        snapshot?.View is { } view && view.Find(entry.ModelId) is { } seen && seen.Entry.Slices == entry.Slices
            ? view.GetSlicesWithFewerHolders(seen, 1, atLeast) : SliceSet.All(entry.Slices);

    /// <summary>Returns the slices whose local data must not be erased, because no other node keeps them.</summary>
    internal static async Task<SliceSet> GetSlicesNotHeldByPeersAsync(
        this SwarmHandle swarm, CatalogueEntry entry, CancellationToken cancellation) =>
        GetSlicesNotHeldByPeers(await swarm.GetSnapshotAsync(cancellation), entry, Staying);

    /// <summary>Describes the <paramref name="wanted"/> slices for <see cref="OriginRule"/>.</summary>
    internal static MemberSupply GetSupply(SwarmSnapshot? snapshot, Hash256 model, IReadOnlyList<int> wanted)
    {
        if (snapshot?.View is not { } view || view.Find(model) is not { } seen || wanted.Count == 0)
            return new(IsWanted: false, LacksHolder: false, IsScarce: false, HasVanished: false);
        return new(
            IsWanted: true, LacksHolder: wanted.Any(view.GetSlicesWithFewerHolders(seen, 1, Fetchable).Contains),
            IsScarce: wanted.Any(GetScarceSlices(snapshot, model).Contains), seen.Origin.HasVanished);
    }

    /// <summary>Returns the slices that have fewer than two independent replicas elsewhere.</summary>
    public static SliceSet GetScarceSlices(SwarmSnapshot? snapshot, Hash256 model) =>
        snapshot?.View is { } view && view.Find(model) is { } seen
            ? view.GetSlicesWithFewerCopies(seen, EnoughHolders) : SliceSet.Empty;

    private static IEnumerable<NodeId> GetSourceNodes(SwarmSnapshot? snapshot, Hash256 model) =>
        snapshot?.View?.Find(model) is { } seen
            ? GetSources(snapshot, model, [.. Enumerable.Range(0, seen.Entry.Slices)])
                .Union(GetFetchers(snapshot, model))
            : [];

    private static IEnumerable<NodeId> GetFetchers(SwarmSnapshot? snapshot, Hash256 model) =>
        snapshot?.View?.Find(model)?.Claims.Select(c => c.Node).Distinct().Where(n => IsPresent(snapshot, n)) ?? [];

    private static bool IsPresent(SwarmSnapshot snapshot, NodeId node) =>
        node != snapshot.Self && snapshot.View!.Nodes.TryGetValue(node, out var seen) && seen.AbsentSinceMs is null;
}
