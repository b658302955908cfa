using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Common.Collections;

/// <summary>
/// A compact hash map in flat arrays, for frequent lookups by node id or record id. It is not enumerable, so nothing
/// can depend on its order. Hashes are mixed with a secret salt, so that peers cannot choose ids that collide.
/// </summary>
internal sealed class FlatHashMap<TKey, TValue>(ulong salt) where TKey : struct, IEquatable<TKey>
{
    private readonly OpenAddressingHashIndex _index = new();
    private (TKey Key, TValue Value)[] _slots = new (TKey, TValue)[4];

    public int Count { get; private set; }

    public TValue? Find(TKey key) =>
        FindSlot(key, ComputeHash(key)) is >= 0 and var slot ? _slots[slot].Value : default;

    public bool TryGetValue(TKey key, out TValue value)
    {
        var slot = FindSlot(key, ComputeHash(key));
        value = slot < 0 ? default! : _slots[slot].Value;
        return slot >= 0;
    }

    /// <summary>Returns a reference to the key's value, adding a default value if the key is missing.</summary>
    public ref TValue GetOrAddRef(TKey key)
    {
        var hash = ComputeHash(key);
        var slot = FindSlot(key, hash);
        if (slot >= 0) return ref _slots[slot].Value;
        if (Count == _slots.Length) Array.Resize(ref _slots, Count + Count / 2);
        _index.Add(hash, Count);
        _slots[Count] = (key, default!);
        return ref _slots[Count++].Value;
    }

    public bool Remove(TKey key)
    {
        var hash = ComputeHash(key);
        var slot = FindSlot(key, hash);
        if (slot >= 0) RemoveAt(slot, hash);
        return slot >= 0;
    }

    /// <summary>Counts the values that match a condition. The condition is called once per value.</summary>
    public int CountWhere(Func<TValue, bool> condition)
    {
        var count = 0;
        for (var slot = 0; slot < Count; slot++)
            if (condition(_slots[slot].Value))
                count++;
        return count;
    }

    public TValue[] GetSortedValues()
    {
        var values = new TValue[Count];
        for (var slot = 0; slot < Count; slot++) values[slot] = _slots[slot].Value;
        Array.Sort(values);
        return values;
    }

    /// <summary>Removes the entries that match a condition. The condition is called once per entry.</summary>
    public void RemoveWhere(Func<TKey, TValue, bool> condition)
    {
        for (var slot = Count - 1; slot >= 0; slot--)
            if (condition(_slots[slot].Key, _slots[slot].Value))
                RemoveAt(slot, ComputeHash(_slots[slot].Key));
    }

    private void RemoveAt(int slot, uint hash)
    {
        _index.Remove(hash, slot);
        var last = --Count;
        if (slot != last)
        {
            _index.Move(ComputeHash(_slots[last].Key), last, slot);
            _slots[slot] = _slots[last];
        }
        _slots[last] = default;
    }

    private int FindSlot(TKey key, uint hash)
    {
        OpenAddressingHashIndex.Cursor cursor = default;
        for (int slot; (slot = _index.FindNext(hash, ref cursor)) >= 0;)
            if (_slots[slot].Key.Equals(key))
                return slot;
        return -1;
    }

    private uint ComputeHash(TKey key) => (uint)(SplitMix64.Mix(salt ^ (uint)key.GetHashCode()) >> 32);
}
