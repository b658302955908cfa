namespace WeightSwarm.Core.Protocol.Reconciliation;

internal sealed class RecordIndexBranchNode : RecordIndexNode
{
    private const int Capacity = 32;
    private readonly RecordIndexNode[] _children = new RecordIndexNode[Capacity];

    /// <summary>For i >= 1, separator i is above every item in child i - 1 and at most any item in child i.</summary>
    private readonly RecordIndexItem[] _separators = new RecordIndexItem[Capacity];
    private int _width;
    private long _count;

    private RecordIndexBranchNode()
    {
    }

    public RecordIndexBranchNode(RecordIndexNode left, RecordIndexNode right)
    {
        (_children[0], _children[1]) = (left, right);
        _separators[1] = right.First;
        _width = 2;
        Recount();
    }

    public override long Count => _count;

    public override RecordIndexItem First => _children[0].First;

    public override bool IsSparse => _width < Capacity / 4;

    /// <summary>The single child, or null if the branch does not have exactly one.</summary>
    public RecordIndexNode? OnlyChild => _width == 1 ? _children[0] : null;

    public override RecordIndexNode? Add(in RecordIndexItem item, out bool added)
    {
        int at = FindChild(item);
        RecordIndexNode? split = _children[at].Add(item, out added);
        if (added) (_count, Sum) = (_count + 1, Sum + GetTerm(item));
        if (split is null) return null;
        if (_width < Capacity)
        {
            Insert(at + 1, split);
            return null;
        }
        RecordIndexBranchNode right = SplitInHalf();
        if (at < _width) Insert(at + 1, split);
        else right.Insert(at + 1 - _width, split);
        Recount();
        right.Recount();
        return right;
    }

    public override bool Remove(in RecordIndexItem item)
    {
        int at = FindChild(item);
        if (!_children[at].Remove(item)) return false;
        (_count, Sum) = (_count - 1, Sum - GetTerm(item));
        if (_children[at].Count == 0) Drop(at);
        else if (_children[at].IsSparse) Merge(at);
        return true;
    }

    public override long Rank(in RecordIndexItem key)
    {
        int at = FindChild(key);
        long before = 0;
        for (int i = 0; i < at; i++) before += _children[i].Count;
        return before + _children[at].Rank(key);
    }

    public override RecordIndexItem GetAt(long rank)
    {
        int at = 0;
        while (rank >= _children[at].Count) rank -= _children[at++].Count;
        return _children[at].GetAt(rank);
    }

    public override void Visit<TVisitor>(long from, long to, ref TVisitor visitor)
    {
        for (int i = 0; i < _width && to > 0; i++)
        {
            long count = _children[i].Count;
            if (from < count) _children[i].Visit(Math.Max(from, 0), Math.Min(to, count), ref visitor);
            from -= count;
            to -= count;
        }
    }

    public override UInt128 SumRange(long from, long to)
    {
        UInt128 sum = 0;
        for (int i = 0; i < _width && to > 0; i++)
        {
            long count = _children[i].Count;
            if (from <= 0 && to >= count) sum += _children[i].Sum;
            else if (from < count) sum += _children[i].SumRange(Math.Max(from, 0), Math.Min(to, count));
            from -= count;
            to -= count;
        }
        return sum;
    }

    public override bool TryMerge(RecordIndexNode right)
    {
        var other = (RecordIndexBranchNode)right;
        if (_width + other._width > Capacity * 3 / 4) return false;
        other._separators[0] = other.First;
        Array.Copy(other._children, 0, _children, _width, other._width);
        Array.Copy(other._separators, 0, _separators, _width, other._width);
        _width += other._width;
        _count += other._count;
        Sum += other.Sum;
        return true;
    }

    private int FindChild(in RecordIndexItem key)
    {
        int at = Array.BinarySearch(_separators, 1, _width - 1, key);
        return at < 0 ? ~at - 1 : at;
    }

    private void Insert(int at, RecordIndexNode child)
    {
        Array.Copy(_children, at, _children, at + 1, _width - at);
        Array.Copy(_separators, at, _separators, at + 1, _width - at);
        _children[at] = child;
        _separators[at] = child.First;
        _width++;
    }

    private void Drop(int at)
    {
        _width--;
        Array.Copy(_children, at + 1, _children, at, _width - at);
        Array.Copy(_separators, at + 1, _separators, at, _width - at);
        _children[_width] = null!;
    }

    private void Merge(int at)
    {
        if (at + 1 < _width && _children[at].TryMerge(_children[at + 1])) Drop(at + 1);
        else if (at > 0 && _children[at - 1].TryMerge(_children[at])) Drop(at);
    }

    private RecordIndexBranchNode SplitInHalf()
    {
        const int half = Capacity / 2;
        var right = new RecordIndexBranchNode { _width = Capacity - half };
        Array.Copy(_children, half, right._children, 0, right._width);
        Array.Copy(_separators, half, right._separators, 0, right._width);
        Array.Clear(_children, half, right._width);
        _width = half;
        return right;
    }

    private void Recount()
    {
        (_count, Sum) = (0, 0);
        for (int i = 0; i < _width; i++) (_count, Sum) = (_count + _children[i].Count, Sum + _children[i].Sum);
    }
}
