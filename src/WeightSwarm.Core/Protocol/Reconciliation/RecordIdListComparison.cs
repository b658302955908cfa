using System.Runtime.InteropServices;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>Finds the differences between a peer's sorted record ids and the local records in that range.</summary>
internal struct RecordIdListComparison(Hash256[] theirs, List<Hash256> toPush) : IIndexRangeVisitor
{
    private readonly bool[] _found = new bool[theirs.Length];
    private long _seen;

    /// <summary>Index of the first visited record that the peer lacks but that exceeds the push limit, or -1.</summary>
    public long FirstOverflow { get; private set; } = -1;

    public void Visit(ReadOnlySpan<RecordIndexItem> run)
    {
        foreach (ref readonly RecordIndexItem item in run)
        {
            int at = theirs.Length == 0 ? -1 : Array.BinarySearch(theirs, item.Id);
            if (at >= 0) _found[at] = true;
            else if (toPush.Count < ReconcileLimits.MaxPushPerStep) toPush.Add(item.Id);
            else if (FirstOverflow < 0) FirstOverflow = _seen;
            _seen++;
        }
    }

    /// <summary>Appends the peer's ids that are missing locally.</summary>
    public readonly void AddMissing(List<Hash256> toWant)
    {
        for (int i = 0; i < theirs.Length; i++)
        {
            if (!_found[i]) toWant.Add(theirs[i]);
        }
    }
}

internal readonly struct RecordIdCollector(List<Hash256> ids) : IIndexRangeVisitor
{
    public void Visit(ReadOnlySpan<RecordIndexItem> run)
    {
        foreach (ref readonly RecordIndexItem item in run) ids.Add(item.Id);
    }

    /// <summary>Serialises the collected record ids in ascending order, 32 bytes each.</summary>
    public readonly byte[] ToBytes()
    {
        ids.Sort();
        return HashListCodec.Write(CollectionsMarshal.AsSpan(ids));
    }
}
