using System.Collections.Immutable;
using System.Net;
using WeightSwarm.Core.Announcing;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Tests.Core.Announcing;

/// <summary>A DHT of a million nodes in virtual time. Two in five are silent, and each is in its own /24.</summary>
internal sealed class SimulatedDht(ulong seed)
{
    private const int Bits = 20;

    /// <summary>In each round, a tenth of the nodes may join or leave.</summary>
    public int Round { get; set; }

    public long DelayMs { get; init; } = 150;

    /// <summary>Replaces a node's honest reply.</summary>
    public Func<DhtPeersReply, DhtPeersReply> Tamper { get; init; } = reply => reply;

    /// <summary>The addresses that the last lookup asked.</summary>
    public List<IPEndPoint> Asked { get; } = [];

    /// <summary>Returns the live nodes that a perfect search would find, the closest first.</summary>
    public IEnumerable<DhtNode> ListClosest(ulong key) =>
        Enumerable.Range(0, 1 << Bits).Select(distance => GetIndex(key) ^ distance).Where(IsLive).Select(GetNode);

    public List<DhtNode> LookUp(ulong key, IEnumerable<DhtNode> remembered)
    {
        var routers = ListClosest(~key).Take(8).Select(node => node.Address);
        var lookup = new ClosestNodeLookup(key, remembered, routers, address => address.GetAddressBytes()[0] != 10);
        var (replies, nowMs) = (new Queue<(long AtMs, IPEndPoint From)>(), 0L);
        Asked.Clear();
        while (true)
        {
            var queries = lookup.TakeQueries(nowMs);
            Asked.AddRange(queries);
            foreach (var node in queries.Where(node => IsLive(GetIndex(node))))
                replies.Enqueue((nowMs + DelayMs, node));
            if (lookup.IsDone(nowMs)) return [.. lookup.Closest.Select(one => one.Node)];
            nowMs = Math.Min(lookup.GetDueMs(nowMs)!.Value, replies.TryPeek(out var next) ? next.AtMs : long.MaxValue);
            while (replies.TryPeek(out next) && next.AtMs <= nowMs)
                lookup.OnReply(next.From, Tamper(Answer(GetIndex(replies.Dequeue().From), key)), nowMs);
        }
    }

    public static DhtNode GetNode(int index) => new(
        ((ulong)index << (64 - Bits)) | (SplitMix64.Mix((ulong)index + 1) >> Bits),
        new IPEndPoint(new IPAddress([(byte)(64 + (index >> 16)), (byte)(index >> 8), (byte)index, 1]), 6881));

    private static int GetIndex(ulong key) => (int)(key >> (64 - Bits));

    private static int GetIndex(IPEndPoint node)
    {
        var bytes = node.Address.GetAddressBytes();
        return ((bytes[0] - 64) << 16) | (bytes[1] << 8) | bytes[2];
    }

    private bool IsLive(int index)
    {
        var draws = (ulong)(Round + index % 10) / 10;
        return SplitMix64.Mix(SplitMix64.Mix(seed + draws) + (ulong)index) % 5 >= 2;
    }

    // A bucket has eight random nodes that share one more bit with the key than its owner does.
    private DhtPeersReply Answer(int index, ulong key)
    {
        var freeBits = Math.Max(4, int.Log2(index ^ GetIndex(key)));
        var (first, random) = (GetIndex(key) >> freeBits << freeBits, new SplitMix64(seed + (ulong)index));
        var bucket = Enumerable.Range(0, 1000).Select(_ => first + (int)random.NextBelow(1L << freeBits));
        ImmutableArray<DhtNode> nodes = [.. bucket.Distinct().Take(8).Select(GetNode)];
        return new DhtPeersReply(GetNode(index).Id, new byte[4], nodes, [], null);
    }
}
