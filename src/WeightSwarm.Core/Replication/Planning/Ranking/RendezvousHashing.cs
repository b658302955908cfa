using System.Buffers.Binary;
using System.Numerics;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Ranking;

/// <summary>
/// Weighted rendezvous hashing, which lets all nodes agree on who should fetch a slice without communicating.
/// <para>Every node computes the same score for each candidate from the epoch salt, a group of slices and the node id.
/// The lowest score ranks first. A node with twice the weight gets scores half as large, and so ranks first twice as
/// often. Adding or removing a node changes no other score, so nodes with slightly different views agree on almost the
/// whole ranking.</para> <para>Score = FixedPointNegativeLog2(H64(salt, group, node)) * 2^16 / weight, with ties broken
/// by node id. The factor preserves resolution in the division. See Thaler and Ravishankar, "Using name-based mappings
/// to increase hit rates" (1998), and for the logarithmic weighting Schindelhauer and Schomaker, "Weighted distributed
/// hash tables" (SPAA 2005).</para> <para>H64 mixes two digests, which can each be computed once and reused: the order
/// digest of salt and group, and the node digest. Both absorb big-endian words with SplitMix64's finaliser. H64 is not
/// cryptographic. As with any public order, a node that tries many ids can rank first for some slices until the salt
/// changes. Audits, not the order, are the defence against dishonest nodes.</para>
/// </summary>
internal static class RendezvousHashing
{
    /// <summary>Number of consecutive model slices (a group) for which a node has the same rendezvous score.</summary>
    public const int SlicesPerGroup = 8;

    /// <summary>Replaces <see cref="SlicesPerGroup"/> for models larger than <see cref="LargeModelBytes"/>.</summary>
    public const int SlicesPerLargeGroup = 32;

    public const long LargeModelBytes = 500L << 30;

    private const int ScoreShift = 16;
    private const ulong OrderSeed = 0x6F72_6465_722D_7631, NodeSeed = 0x6E6F_6465_2D76_3131;
    private const ulong JitterSeed = 0x6A69_7474_6572_2D31;

    /// <summary>
    /// Computes a node's rendezvous score for a group of model slices; the lowest score ranks first. The inputs are the
    /// current period's network-wide salt, <see cref="GetGroupKey"/> and <see cref="GetWeight"/> (at least 1).
    /// </summary>
    public static ulong ComputeScore(Hash256 salt, Hash256 groupKey, NodeId node, ulong weight) =>
        ComputeScore(ComputeOrderDigest(salt, groupKey), ComputeNodeDigest(node), weight);

    /// <summary>Computes a node's rendezvous hash score from precomputed digests, to rank many nodes quickly.</summary>
    public static ulong ComputeScore(ulong orderDigest, ulong nodeDigest, ulong weight) =>
        (FixedPointNegativeLog2.Compute(Draw(orderDigest, nodeDigest)) << ScoreShift) / weight;

    /// <summary>
    /// Mixes <see cref="ComputeOrderDigest"/> and <see cref="ComputeNodeDigest"/> into a uniform hash (H64).
    /// </summary>
    public static ulong Draw(ulong orderDigest, ulong nodeDigest) =>
        SplitMix64.Mix(SplitMix64.Mix(orderDigest ^ nodeDigest) + orderDigest);

    /// <summary>
    /// Hashes the inputs that all nodes' scores share: the current salt and <see cref="GetGroupKey"/>.
    /// </summary>
    public static ulong ComputeOrderDigest(Hash256 salt, Hash256 groupKey) =>
        SplitMix64.Absorb(SplitMix64.Absorb(OrderSeed, salt), groupKey);

    /// <summary>Hashes a node id into a digest that is reused to score the node for every group of slices.</summary>
    public static ulong ComputeNodeDigest(NodeId node) => SplitMix64.Absorb(NodeSeed, node.Hash);

    /// <summary>
    /// Returns the rendezvous hashing key of a model slice. Each group of consecutive slices has one key, and so one
    /// ranking of nodes.
    /// </summary>
    public static Hash256 GetGroupKey(CatalogueEntry model, int slice) =>
        ComputeGroupKey(model.ModelId, slice / GetGroupSize(model));

    public static Hash256 ComputeGroupKey(Hash256 model, int group)
    {
        Span<byte> name = stackalloc byte[Hash256.Size + sizeof(int)];
        model.CopyTo(name);
        BinaryPrimitives.WriteInt32BigEndian(name[Hash256.Size..], group);
        return Hash256.Compute(name);
    }

    public static int GetGroupSize(CatalogueEntry model) => model.Bytes > LargeModelBytes
        ? SlicesPerLargeGroup : SlicesPerGroup;

    /// <summary>
    /// Returns a node's weight: its free space in MiB, rounded down to a power of the square root of two, at least 1.
    /// Steps of 41 % are coarse enough to keep ranks stable as disks fill, and fine enough to tell 350 MB from 200 MB.
    /// Uptime is not considered.
    /// </summary>
    public static ulong GetWeight(long freeBytes)
    {
        var mebibytes = (ulong)Math.Max(1, freeBytes >> 20);
        var power = 1UL << BitOperations.Log2(mebibytes);
        // 92,682 / 65,536 is the square root of two.
        var half = (ulong)((UInt128)power * 92_682 >> 16);
        return mebibytes > half ? Math.Max(power, half) : power;
    }

    /// <summary>
    /// Counts the eligible candidates that rank before a node, in one pass without sorting. The indexes are positions
    /// in node id order, and break ties.
    /// </summary>
    public static int GetRank(
        ulong ownScore, int ownIndex, ReadOnlySpan<ulong> scores, ReadOnlySpan<int> indexes,
        ReadOnlySpan<bool> eligible)
    {
        var rank = 0;
        for (var i = 0; i < scores.Length; i++)
        {
            if (!eligible[i]) continue;
            var winsTie = scores[i] == ownScore && indexes[i] < ownIndex;
            if (scores[i] < ownScore || winsTie) rank++;
        }
        return rank;
    }

    /// <summary>Returns a delay in [0, <paramref name="boundMs"/>), fixed per node and model slice.</summary>
    public static long GetJitterMs(ulong orderDigest, ulong nodeDigest, int slice, long boundMs)
    {
        if (boundMs <= 0) return 0;
        var draw = SplitMix64.Mix(Draw(orderDigest, nodeDigest) ^ JitterSeed ^ SplitMix64.Mix((ulong)slice));
        return (long)Math.BigMul(draw, (ulong)boundMs, out _);
    }
}
