namespace WeightSwarm.Core.Common.Collections;

/// <summary>
/// An unordered index from hashes to a table's slot numbers: open addressing with linear probing, eight bytes per
/// entry, no tombstones. It stores only hashes and slot numbers; the owner compares the slots' contents.
/// </summary>
internal sealed class OpenAddressingHashIndex
{
    private const int MinCapacity = 8;

    // High 32 bits: the hash. Low 32 bits: the slot plus one. 0 marks an empty entry.
    private ulong[] _entries = new ulong[MinCapacity];
    private int _count;

    /// <summary>Returns the next slot with this hash and advances the cursor, or returns -1 if none is left.</summary>
    public int FindNext(uint hash, ref Cursor cursor)
    {
        var mask = _entries.Length - 1;
        for (var at = cursor.GetPosition(hash) & mask; _entries[at] is var entry and not 0; at = at + 1 & mask)
        {
            if ((uint)(entry >> 32) != hash) continue;
            cursor = Cursor.After(at);
            return (int)(uint)entry - 1;
        }
        return -1;
    }

    public void Add(uint hash, int slot)
    {
        if (++_count * 4 > _entries.Length * 3) Grow();
        Insert((ulong)hash << 32 | (uint)(slot + 1));
    }

    public void Remove(uint hash, int slot)
    {
        var mask = _entries.Length - 1;
        var hole = Find(hash, slot);
        _count--;
        for (var at = hole + 1 & mask; _entries[at] is var entry and not 0; at = at + 1 & mask)
        {
            // An entry stays if moving it into the hole would put it before its home position.
            if ((at - (int)(entry >> 32) & mask) < (at - hole & mask)) continue;
            _entries[hole] = entry;
            hole = at;
        }
        _entries[hole] = 0;
    }

    public void Move(uint hash, int from, int to) => _entries[Find(hash, from)] = (ulong)hash << 32 | (uint)(to + 1);

    private int Find(uint hash, int slot)
    {
        var (mask, wanted) = (_entries.Length - 1, (ulong)hash << 32 | (uint)(slot + 1));
        var at = (int)hash & mask;
        while (_entries[at] != wanted) at = at + 1 & mask;
        return at;
    }

    private void Insert(ulong entry)
    {
        var mask = _entries.Length - 1;
        var at = (int)(entry >> 32) & mask;
        while (_entries[at] != 0) at = at + 1 & mask;
        _entries[at] = entry;
    }

    private void Grow()
    {
        var old = _entries;
        _entries = new ulong[2 * old.Length];
        foreach (var entry in old)
            if (entry != 0)
                Insert(entry);
    }

    /// <summary>The position of a search. The default value starts a new search.</summary>
    internal readonly struct Cursor
    {
        private readonly int _next;

        private Cursor(int next) => _next = next;

        public static Cursor After(int at) => new(at + 2);

        public int GetPosition(uint hash) => _next == 0 ? (int)hash : _next - 1;
    }
}
