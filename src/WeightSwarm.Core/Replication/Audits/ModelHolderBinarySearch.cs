using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>Binary search by node id over the sorted list of nodes that store a model.</summary>
internal static class ModelHolderBinarySearch
{
    public static ModelSlicesOnNode? BinarySearch(this ImmutableArray<ModelSlicesOnNode> holders, NodeId node)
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
