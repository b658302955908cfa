using System.Net;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;

namespace WeightSwarm.Tests.Core.Gossip.Admission;

public sealed class AddressBookTests
{
    private readonly AddressBook<Entry> _book = new(CreateSecret(1));
    private readonly SplitMix64 _random = new(5);

    private sealed class Entry(string address) : IAddressBookEntry
    {
        public IPEndPoint EndPoint { get; } = new(IPAddress.Parse(address), 7000);
        public AddressBookSlot? Place { get; set; }
        public bool IsBad { get; set; }
    }

    /// <summary>A single source fills at most 64 buckets of 64 addresses, however many it announces.</summary>
    [Fact]
    public void Add_HundredThousandFromOneSource_KeepsAtMost4096()
    {
        for (var i = 0; i < 100_000; i++) _book.Add(CreateEntry(i), IPAddress.Parse("198.51.100.7"));
        Assert.InRange(_book.Count, 3_000, 64 * 64);
    }

    [Fact]
    public void Add_HundredThousandFromManySources_StaysWithinCapacity()
    {
        for (var i = 0; i < 100_000; i++)
            _book.Add(CreateEntry(i), new IPAddress([(byte)(1 + i % 100), (byte)(i / 100), 0, 1]));
        Assert.InRange(_book.Count, 40_000, 1024 * 64);
    }

    /// <summary>Responding hosts in one subnet fill at most eight buckets, however many there are.</summary>
    [Fact]
    public void MarkTried_WholeSubnet_FillsAtMostEightBuckets()
    {
        for (var i = 0; i < 20_000; i++)
        {
            var entry = new Entry($"203.0.{i / 256}.{i % 256}");
            _book.Add(entry, null);
            _book.MarkTried(entry);
        }
        Assert.InRange(_book.TriedCount, 256, 8 * 64);
    }

    [Fact]
    public void Add_ToOccupiedSlot_ReplacesOnlyBadEntry()
    {
        var (first, second) = FindCollidingEntries();
        Assert.True(_book.Add(first, null));
        Assert.False(_book.Add(second, null));
        first.IsBad = true;
        Assert.True(_book.Add(second, null));
        Assert.Null(first.Place);
        Assert.Equal(1, _book.Count);
    }

    /// <summary>90% of the addresses are in one subnet, but far fewer than 90% of the draws are.</summary>
    [Fact]
    public void Draw_WithOneDominantSubnet_MostlyReturnsOthers()
    {
        for (var i = 0; i < 9_000; i++) _book.Add(new Entry($"203.0.{i / 256}.{i % 256}"), null);
        var others = Enumerable.Range(0, 1_000).Select(CreateEntry).ToHashSet();
        foreach (var other in others) _book.Add(other, null);
        var hits = Enumerable.Range(0, 2_000).Count(_ => others.Contains(_book.Draw(_random, e => true)!));
        Assert.True(hits > 1_500, $"{hits} of 2000 draws");
    }

    [Fact]
    public void Draw_WhenOnlyOneMatches_FindsIt()
    {
        var wanted = CreateEntry(4_321);
        for (var i = 0; i < 3_000; i++) _book.Add(CreateEntry(i), null);
        Assert.True(_book.Add(wanted, null));
        _book.MarkTried(wanted);
        Assert.Same(wanted, _book.Draw(_random, e => e == wanted));
        _book.Remove(wanted);
        Assert.Null(_book.Draw(_random, e => e == wanted));
    }

    /// <summary>An address's slot cannot be predicted without the secret.</summary>
    [Fact]
    public void Add_WithDifferentSecret_UsesDifferentSlots()
    {
        var other = new AddressBook<Entry>(CreateSecret(2));
        var same = 0;
        for (var i = 0; i < 1_000; i++)
        {
            var (mine, theirs) = (CreateEntry(i), CreateEntry(i));
            if (_book.Add(mine, null) && other.Add(theirs, null) && mine.Place == theirs.Place) same++;
        }
        Assert.InRange(same, 0, 5);
    }

    private (Entry First, Entry Second) FindCollidingEntries()
    {
        Dictionary<AddressBookSlot, Entry> slots = [];
        for (var i = 0; ; i++)
        {
            var entry = CreateEntry(i);
            if (!_book.Add(entry, null))
                throw new InvalidOperationException("could not add an address to an empty book");
            var slot = entry.Place!.Value;
            _book.Remove(entry);
            if (slots.TryGetValue(slot, out var first)) return (first, entry);
            slots.Add(slot, entry);
        }
    }

    /// <summary>Creates the address with the given index; there are 256 in each /16.</summary>
    private static Entry CreateEntry(int i) => new($"{20 + i / 65_536}.{i / 256 % 256}.{i % 256}.1");

    private static byte[] CreateSecret(byte first) => [first, .. new byte[31]];
}
