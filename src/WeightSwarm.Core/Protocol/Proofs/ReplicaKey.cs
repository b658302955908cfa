using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>Identifies a replica: one node's copy of one model slice.</summary>
public readonly record struct ReplicaKey(NodeId Holder, Hash256 Model, int Slice) : IComparable<ReplicaKey>
{
    /// <inheritdoc/>
    public int CompareTo(ReplicaKey other)
    {
        var order = Holder.CompareTo(other.Holder);
        if (order == 0) order = Model.CompareTo(other.Model);
        return order != 0 ? order : Slice.CompareTo(other.Slice);
    }
}
