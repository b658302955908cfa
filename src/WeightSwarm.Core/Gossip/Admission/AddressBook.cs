using System.Buffers.Binary;
using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>The table (tried or new), bucket and slot of an address in the address book.</summary>
internal readonly record struct AddressBookSlot(bool IsTried, int Bucket, int Slot);

internal interface IAddressBookEntry
{
    IPEndPoint EndPoint { get; }
    /// <summary>The entry's position; null while it is not in the book.</summary>
    AddressBookSlot? Place { get; set; }
    /// <summary>Whether the address has failed recently and may be evicted.</summary>
    bool IsBad { get; }
}

/// <summary>
/// The addresses from which neighbours are chosen, modelled on Bitcoin's addrman (Heilman, Kendler, Zohar and Goldberg,
/// 2015). The new table has 1,024 buckets of 64 slots, and one source can fill at most 64 buckets. The tried table, for
/// addresses that have responded, has 256 buckets of 64, and one address range can fill at most 8. A secret determines
/// each address's bucket and slot, so an attacker cannot target one, and an occupant is evicted only if it fails to
/// respond. Selection picks a table, then a bucket, then an address, so many addresses from one owner carry little
/// weight. Buckets are allocated on first use.
/// </summary>
internal sealed class AddressBook<T>(ReadOnlyMemory<byte> secret)
    where T : class, IAddressBookEntry
{
    private const int Slots = 64, NewBuckets = 1024, TriedBuckets = 256, NewBucketsPerSource = 64,
        TriedBucketsPerGroup = 8;
    private const int MaxDraws = 32;

    private readonly Table _new = new(), _tried = new();

    private sealed class Table
    {
        public SortedDictionary<int, List<T>> Buckets { get; } = [];
        public List<List<T>> Rows { get; } = [];
        public int Count { get; set; }
    }

    public int Count => _new.Count + _tried.Count;

    public int TriedCount => _tried.Count;

    /// <summary>
    /// Adds an untried address; returns false if the slot that it hashes to is occupied. <paramref name="source"/> is
    /// the peer that supplied the address; if it is null, the address counts as its own source.
    /// </summary>
    public bool Add(T entry, IPAddress? source)
    {
        var group = GetGroupKey(entry.EndPoint.Address);
        var from = source is null ? group : GetGroupKey(source);
        var part = (int)(Draw("part", from, group) % NewBucketsPerSource);
        var bucket = (int)(Draw("new", from, (ulong)part) % NewBuckets);
        return Put(_new, entry, new AddressBookSlot(false, bucket, ComputeSlot("new", bucket, entry)));
    }

    /// <summary>
    /// Moves a working address into the tried table, unless its slot there holds another working address.
    /// </summary>
    public void MarkTried(T entry)
    {
        if (entry.Place is { IsTried: true }) return;
        var group = GetGroupKey(entry.EndPoint.Address);
        var part = Draw("part", (ulong)entry.EndPoint.Port, GetHostKey(entry.EndPoint.Address)) % TriedBucketsPerGroup;
        var bucket = (int)(Draw("tried", group, part) % TriedBuckets);
        var place = new AddressBookSlot(true, bucket, ComputeSlot("tried", bucket, entry));
        var before = entry.Place;
        if (FindAt(_tried, place) is { IsBad: true } old)
        {
            Remove(old);
            Add(old, null);
        }
        if (FindAt(_tried, place) is not null) return;
        if (before is not null) Remove(entry);
        Put(_tried, entry, place);
    }

    public void Remove(T entry)
    {
        if (entry.Place is not { } place) return;
        var table = GetTable(place);
        table.Buckets[place.Bucket].Remove(entry);
        table.Count--;
        entry.Place = null;
    }

    /// <summary>Picks a random address that satisfies the predicate; null if there is none.</summary>
    public T? Draw(SplitMix64 random, Predicate<T> fits)
    {
        for (var draw = 0; draw < MaxDraws && Count > 0; draw++)
        {
            var table = random.NextBelow(2) == 0 ? _tried : _new;
            if (table.Count == 0) table = table == _tried ? _new : _tried;
            var row = table.Rows[(int)random.NextBelow(table.Rows.Count)];
            if (row.Count > 0 && row[(int)random.NextBelow(row.Count)] is var entry && fits(entry)) return entry;
        }
        var all = _tried.Rows.Concat(_new.Rows).SelectMany(row => row).Where(entry => fits(entry)).ToList();
        return all.Count == 0 ? null : all[(int)random.NextBelow(all.Count)];
    }

    private Table GetTable(AddressBookSlot place) => place.IsTried ? _tried : _new;

    private static T? FindAt(Table table, AddressBookSlot place) => table.Buckets.TryGetValue(place.Bucket, out var row)
        ? row.Find(e => e.Place!.Value.Slot == place.Slot) : null;

    private bool Put(Table table, T entry, AddressBookSlot place)
    {
        if (FindAt(table, place) is { } other)
        {
            if (!other.IsBad) return false;
            Remove(other);
        }
        if (!table.Buckets.TryGetValue(place.Bucket, out var row))
        {
            table.Buckets.Add(place.Bucket, row = []);
            table.Rows.Add(row);
        }
        row.Add(entry);
        table.Count++;
        entry.Place = place;
        return true;
    }

    private int ComputeSlot(string table, int bucket, T entry) => (int)(Draw(
        table + " slot", (ulong)bucket << 16 | (uint)entry.EndPoint.Port, GetHostKey(entry.EndPoint.Address)) % Slots);

    /// <summary>
    /// Returns a key for the IPv4 /16 or IPv6 /32 that contains an address. Each private address has its own key.
    /// </summary>
    private static ulong GetGroupKey(IPAddress address) => IpAddressPrefix.GetWideRange(address) is { } wide
        ? wide.Prefix << 1 | (wide.IsV6 ? 1UL : 0) : GetHostKey(address);

    private static ulong GetHostKey(IPAddress address)
    {
        Span<byte> bytes = stackalloc byte[16];
        address.TryWriteBytes(bytes, out _);
        return BinaryPrimitives.ReadUInt64BigEndian(bytes) ^ SplitMix64.Mix(
            BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]));
    }

    private ulong Draw(string what, ulong a, ulong b)
    {
        Span<byte> text = stackalloc byte[96];
        secret.Span[..32].CopyTo(text);
        BinaryPrimitives.WriteUInt64BigEndian(text[32..], a);
        BinaryPrimitives.WriteUInt64BigEndian(text[40..], b);
        var length = System.Text.Encoding.ASCII.GetBytes(what, text[48..]);
        return Hash256.Compute(text[..(48 + length)]).Prefix;
    }
}
