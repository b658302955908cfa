using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// Caches the start of the rendezvous order for each group of slices. An order stays valid for a few hours, in which a
/// node's free space changes by a few slices and its weight hardly at all.
/// </summary>
internal sealed class RendezvousOrderCache(ChurnWorld world)
{
    private const long MaxAgeMs = 6 * ChurnSettings.Hour;
    private const int Length = 256;
    private readonly TopCandidates _front = new(Length);
    private readonly SortedDictionary<ulong, (long MadeMs, int[] Nodes)> _orders = [];

    public int[] GetOrder(int slice)
    {
        var digest = world.Catalogue.GetOrderDigest(slice);
        if (_orders.TryGetValue(digest, out var known) && world.NowMs - known.MadeMs < MaxAgeMs) return known.Nodes;
        _front.Clear();
        foreach (var node in world.Nodes)
            if (!node.IsForgotten)
                _front.Add(
                    RendezvousHashing.ComputeScore(
                        digest, node.Digest, RendezvousHashing.GetWeight(node.PublishedFreeBytes)),
                    node.Number);
        var order = _front.Nodes.ToArray();
        _orders[digest] = (world.NowMs, order);
        return order;
    }
}
