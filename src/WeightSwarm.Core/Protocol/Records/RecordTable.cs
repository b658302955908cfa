using System.Numerics;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Stores gossip records and their expiry times, indexed by key and by id. Uses about 40 bytes per record, not counting
/// the <see cref="Record"/> itself.
/// </summary>
internal sealed class RecordTable(ulong salt)
{
    private readonly OpenAddressingHashIndex _byKey = new(), _byId = new();
    private Record[] _records = new Record[16];
    private long[] _endsMs = new long[16];

    public int Count { get; private set; }

    /// <summary>No record expires before this time, on the monotonic clock.</summary>
    public long NextExpiryMs { get; private set; } = long.MaxValue;

    /// <summary>All records, unordered.</summary>
    public ReadOnlySpan<Record> All => _records.AsSpan(0, Count);

    public Record? Find(in RecordKey key) => FindSlot(key) is >= 0 and var slot ? _records[slot] : null;

    public Record? Find(in RecordKey key, out long endsMs)
    {
        var slot = FindSlot(key);
        endsMs = slot < 0 ? long.MinValue : _endsMs[slot];
        return slot < 0 ? null : _records[slot];
    }

    public Record? Find(in Hash256 id)
    {
        OpenAddressingHashIndex.Cursor place = default;
        for (int slot; (slot = _byId.FindNext(ComputeHash(id), ref place)) >= 0;)
            if (_records[slot].Id == id)
                return _records[slot];
        return null;
    }

    /// <summary>Finds a record whose id starts with these eight bytes; null if there is none.</summary>
    public Record? FindShort(ulong prefix)
    {
        OpenAddressingHashIndex.Cursor place = default;
        for (int slot; (slot = _byId.FindNext(ComputeHash(prefix), ref place)) >= 0;)
            if (_records[slot].Id.Prefix == prefix)
                return _records[slot];
        return null;
    }

    /// <summary>
    /// Recomputes the expiry time of the author's renewable records whose ids start with <paramref name="prefix"/>.
    /// <paramref name="computeExpiry"/> receives the record and its current expiry time.
    /// </summary>
    public void UpdateExpiries(ulong prefix, NodeId author, Func<Record, long, long> computeExpiry)
    {
        OpenAddressingHashIndex.Cursor place = default;
        for (int slot; (slot = _byId.FindNext(ComputeHash(prefix), ref place)) >= 0;)
        {
            var record = _records[slot];
            if (record.Id.Prefix != prefix || record.Author != author || !LeaseRenewalCodec.MayRenew(record.Kind))
                continue;
            _endsMs[slot] = computeExpiry(record, _endsMs[slot]);
            NextExpiryMs = Math.Min(NextExpiryMs, _endsMs[slot]);
        }
    }

    /// <summary>Adds an offset in milliseconds, which may be negative, to every finite expiry time.</summary>
    public void ShiftExpiries(long byMs)
    {
        if (byMs == 0 || NextExpiryMs == long.MaxValue) return;
        for (var slot = 0; slot < Count; slot++)
            if (_endsMs[slot] != long.MaxValue)
                _endsMs[slot] += byMs;
        NextExpiryMs += byMs;
    }

    /// <summary>Stores a record and returns the one that it replaces, if any.</summary>
    public Record? Put(Record record, long endsMs)
    {
        NextExpiryMs = Math.Min(NextExpiryMs, endsMs);
        var slot = FindSlot(record.Key);
        var old = slot < 0 ? null : _records[slot];
        if (old is null) _byKey.Add(ComputeHash(record.Key), slot = AllocateSlot());
        else _byId.Remove(ComputeHash(old.Id), slot);
        _byId.Add(ComputeHash(record.Id), slot);
        (_records[slot], _endsMs[slot]) = (record, endsMs);
        return old;
    }

    public Record? Remove(in RecordKey key)
    {
        var slot = FindSlot(key);
        if (slot < 0) return null;
        var old = _records[slot];
        _byKey.Remove(ComputeHash(key), slot);
        _byId.Remove(ComputeHash(old.Id), slot);
        if (slot != --Count) MoveLast(slot);
        _records[Count] = null!;
        return old;
    }

    /// <summary>Returns the expired records in order of expiry.</summary>
    public List<Record> FindExpired(long nowMs)
    {
        List<(long EndsMs, Record Record)> ended = [];
        NextExpiryMs = long.MaxValue;
        for (var slot = 0; slot < Count; slot++)
            if (_endsMs[slot] <= nowMs) ended.Add((_endsMs[slot], _records[slot]));
            else NextExpiryMs = Math.Min(NextExpiryMs, _endsMs[slot]);
        ended.Sort(static (a, b) => a.EndsMs != b.EndsMs
            ? a.EndsMs.CompareTo(b.EndsMs) : a.Record.Key.CompareTo(b.Record.Key));
        return ended.ConvertAll(static e => e.Record);
    }

    private int AllocateSlot()
    {
        if (Count == _records.Length)
        {
            Array.Resize(ref _records, Count + Count / 2);
            Array.Resize(ref _endsMs, Count + Count / 2);
        }
        return Count++;
    }

    private void MoveLast(int to)
    {
        var record = _records[Count];
        _byKey.Move(ComputeHash(record.Key), Count, to);
        _byId.Move(ComputeHash(record.Id), Count, to);
        (_records[to], _endsMs[to]) = (record, _endsMs[Count]);
    }

    private int FindSlot(in RecordKey key)
    {
        OpenAddressingHashIndex.Cursor place = default;
        for (int slot; (slot = _byKey.FindNext(ComputeHash(key), ref place)) >= 0;)
            if (_records[slot].Key == key)
                return slot;
        return -1;
    }

    private uint ComputeHash(in Hash256 id) => ComputeHash(id.Prefix);

    private uint ComputeHash(ulong prefix) => (uint)(SplitMix64.Mix(salt ^ prefix) >> 32);

    private uint ComputeHash(in RecordKey key) => (uint)(SplitMix64.Mix(
        salt ^ key.Author.Hash.Prefix ^ BitOperations.RotateLeft(key.Subject.Prefix, 32) ^
        (ulong)key.Kind << 16) >> 32);
}
