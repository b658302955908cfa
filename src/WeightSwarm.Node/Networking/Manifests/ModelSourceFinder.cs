using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>Finds the current sources of a model's pieces from gossip alone, without a tracker or the DHT.</summary>
internal static class ModelSourceFinder
{
    private const int EnoughHolders = 2;

    /// <summary>Returns the BitTorrent addresses of other online nodes storing or fetching any of the model.</summary>
    public static IReadOnlyList<IPEndPoint> GetSourceAddresses(SwarmCore? core, Hash256 model) =>
        [.. GetSourceNodes(core, model).SelectMany(node => PeerAddressReader.GetTorrentAddresses(core, node))];

    /// <summary>Whether another online node that stores or fetches any of the model cannot be dialled.</summary>
    public static bool HasSourceBehindNat(SwarmCore? core, Hash256 model) =>
        GetSourceNodes(core, model).Any(node => PeerAddressReader.IsBehindNat(core, node));

    /// <summary>
    /// Returns the BitTorrent addresses of online, dialable nodes that store the model, for ordinary torrent clients.
    /// This node comes first, then those that store the most. Ties are broken differently for each model, so that no
    /// single node appears in every magnet link.
    /// </summary>
    public static IReadOnlyList<IPEndPoint> GetHolderAddresses(SwarmCore? core, Hash256 model)
    {
        if (core?.View?.Find(model) is not { } view) return [];
        return [.. view.Holders.Where(h => h.Verified.Count > 0)
            .Where(h => h.Node == core.Self || IsPresent(core, h.Node))
            .Where(h => PeerAddressReader.GetGossipAddresses(core, h.Node).Count > 0)
            .OrderByDescending(h => h.Node == core.Self).ThenByDescending(h => h.Verified.Count)
            .ThenBy(h => Hash256.Compute([.. model.ToArray(), .. h.Node.Hash.ToArray()]))
            .SelectMany(h => PeerAddressReader.GetTorrentAddresses(core, h.Node))];
    }

    /// <summary>Returns the other online nodes that store part of the model or have part of it in the trash.</summary>
    public static IReadOnlyList<NodeId> GetHolders(SwarmCore? core, Hash256 model) =>
        core?.View?.Find(model) is { } view ? [.. view.Holders.Select(h => h.Node).Where(n => IsPresent(core, n))] : [];

    public static Task<IReadOnlyList<NodeId>> GetHoldersAsync(
        this SwarmCoreWorkQueue queue, Hash256 model, CancellationToken cancellation) =>
        queue.QueryAsync(core => GetHolders(core, model), cancellation);

    /// <summary>Returns the other online nodes that store the whole model.</summary>
    public static IReadOnlyList<NodeId> GetCompleteHolders(SwarmCore? core, Hash256 model)
    {
        if (core?.View?.Find(model) is not { } view) return [];
        var complete = view.Holders.Where(h => h.Verified.Count == view.Entry.Slices);
        return [.. complete.Select(h => h.Node).Where(n => IsPresent(core, n))];
    }

    /// <summary>Returns the model slices that neither this node nor any other online node stores.</summary>
    public static SliceSet GetSlicesWithoutSource(SwarmCore? core, Hash256 model)
    {
        if (core?.View?.Find(model) is not { } view) return SliceSet.Empty;
        var present = view.Holders.Where(h => h.Node == core.Self || IsPresent(core, h.Node)).ToList();
        var cached = core.Cached.GetValueOrDefault(model, SliceSet.Empty);
        return SliceSet
            .Create(Enumerable.Range(0, view.Entry.Slices).Where(s => !cached.Contains(s) && !present.Any(
                h => h.Verified.Contains(s) && !h.Unavailable.Contains(s) || h.Trash.Contains(s))));
    }

    /// <summary>Returns the slices that no other online node serves; all of them if the model is unknown.</summary>
    public static SliceSet GetSlicesNotHeldByPeers(SwarmCore? core, CatalogueEntry entry)
    {
        var peers = core?.View?.Find(entry.ModelId)?.Holders
            .Where(h => h.Node != core.Self && IsPresent(core, h.Node)).ToList() ?? [];
        return SliceSet.Create(Enumerable.Range(0, entry.Slices)
            .Where(s => !peers.Exists(h => h.Verified.Contains(s) && !h.Unavailable.Contains(s))));
    }

    public static Task<SliceSet> GetSlicesNotHeldByPeersAsync(
        this SwarmCoreWorkQueue queue, CatalogueEntry entry, CancellationToken cancellation) =>
        queue.QueryAsync(core => GetSlicesNotHeldByPeers(core, entry), cancellation);

    /// <summary>
    /// Returns the slices that fewer than two other online nodes store. The node may fetch these from the download
    /// origin as well as from peers.
    /// </summary>
    public static SliceSet GetScarceSlices(SwarmCore? core, Hash256 model)
    {
        if (core?.View?.Find(model) is not { } view) return SliceSet.Empty;
        var present = view.Holders.Where(h => IsPresent(core, h.Node)).ToList();
        return SliceSet.Create(Enumerable.Range(0, view.Entry.Slices)
            .Where(s => present.Count(h => h.Verified.Contains(s)) < EnoughHolders));
    }

    private static IEnumerable<NodeId> GetSourceNodes(SwarmCore? core, Hash256 model)
    {
        if (core?.View?.Find(model) is not { } view) return [];
        return view.Holders.Select(h => h.Node).Concat(view.Claims.Select(c => c.Node)).Distinct()
            .Where(n => IsPresent(core, n));
    }

    private static bool IsPresent(SwarmCore core, NodeId node) =>
        node != core.Self && core.View!.Nodes.TryGetValue(node, out var seen) && seen.AbsentSinceMs is null;
}
