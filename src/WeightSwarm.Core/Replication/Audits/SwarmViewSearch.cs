using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>Binary searches over the sorted model and holder arrays of the network view.</summary>
internal static class SwarmViewSearch
{
    public static ModelView? BinarySearch(this ImmutableArray<ModelView> models, Hash256 id)
    {
        int low = 0, high = models.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = models[middle].Entry.ModelId.CompareTo(id);
            if (order == 0) return models[middle];
            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }
        return null;
    }

    public static Holder? BinarySearch(this ImmutableArray<Holder> holders, NodeId node)
    {
        int low = 0, high = holders.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = holders[middle].Node.CompareTo(node);
            if (order == 0) return holders[middle];
            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }
        return null;
    }
}
