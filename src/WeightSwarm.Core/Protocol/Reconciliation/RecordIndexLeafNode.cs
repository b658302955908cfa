namespace WeightSwarm.Core.Protocol.Reconciliation;

internal sealed class RecordIndexLeafNode : RecordIndexNode
{
    private const int Capacity = 64;
    private readonly RecordIndexItem[] _items = new RecordIndexItem[Capacity];
    private int _count;

    public override long Count => _count;

    public override RecordIndexItem First => _items[0];

    public override bool IsSparse => _count < Capacity / 4;

    public override RecordIndexNode? Add(in RecordIndexItem item, out bool added)
    {
        int at = Array.BinarySearch(_items, 0, _count, item);
        added = at < 0;
        if (!added) return null;
        if (_count < Capacity)
        {
            Insert(~at, item);
            return null;
        }
        var right = new RecordIndexLeafNode { _count = Capacity / 2 };
        Array.Copy(_items, Capacity / 2, right._items, 0, Capacity / 2);
        _count = Capacity / 2;
        right.Sum = right.SumRange(0, right._count);
        Sum -= right.Sum;
        if (~at <= _count) Insert(~at, item);
        else right.Insert(~at - _count, item);
        return right;
    }

    public override bool Remove(in RecordIndexItem item)
    {
        int at = Array.BinarySearch(_items, 0, _count, item);
        if (at < 0) return false;
        Sum -= GetTerm(_items[at]);
        _count--;
        Array.Copy(_items, at + 1, _items, at, _count - at);
        return true;
    }

    public override long Rank(in RecordIndexItem key)
    {
        int at = Array.BinarySearch(_items, 0, _count, key);
        return at < 0 ? ~at : at;
    }

    public override RecordIndexItem GetAt(long rank) => _items[rank];

    public override void Visit<TVisitor>(long from, long to, ref TVisitor visitor) =>
        visitor.Visit(_items.AsSpan((int)from, (int)(to - from)));

    public override UInt128 SumRange(long from, long to)
    {
        UInt128 sum = 0;
        for (long at = from; at < to; at++) sum += GetTerm(_items[at]);
        return sum;
    }

    public override bool TryMerge(RecordIndexNode right)
    {
        var other = (RecordIndexLeafNode)right;
        if (_count + other._count > Capacity * 3 / 4) return false;
        Array.Copy(other._items, 0, _items, _count, other._count);
        _count += other._count;
        Sum += other.Sum;
        return true;
    }

    private void Insert(int at, in RecordIndexItem item)
    {
        Array.Copy(_items, at, _items, at + 1, _count - at);
        _items[at] = item;
        Sum += GetTerm(item);
        _count++;
    }
}
