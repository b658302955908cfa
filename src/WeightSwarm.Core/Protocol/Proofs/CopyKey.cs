using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>Identifies a replica: one node's copy of one model slice.</summary>
public readonly record struct CopyKey(NodeId Holder, Hash256 Model, int Slice) : IComparable<CopyKey>
{
    /// <inheritdoc/>
    public int CompareTo(CopyKey other)
    {
        var order = Holder.CompareTo(other.Holder);
        if (order == 0) order = Model.CompareTo(other.Model);
        return order != 0 ? order : Slice.CompareTo(other.Slice);
    }
}
