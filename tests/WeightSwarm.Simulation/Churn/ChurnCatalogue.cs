using System.Buffers.Binary;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Simulation.Churn;

/// <summary>The models of a run, with each slice's digest for rendezvous ordering.</summary>
internal sealed class ChurnCatalogue
{
    public static Hash256 Salt { get; } = Hash256.Compute("weightswarm epoch 0"u8);

    private readonly ulong[] _digests;
    private readonly SortedDictionary<Hash256, int> _numbers = [];

    public ChurnCatalogue(ChurnSettings setting)
    {
        SlicesPerModel = setting.SlicesPerModel;
        var models = (setting.Slices + SlicesPerModel - 1) / SlicesPerModel;
        Entries = [.. Enumerable.Range(0, models).Select(m => CreateEntry(m, SlicesPerModel))];
        for (var model = 0; model < models; model++) _numbers[Entries[model].ModelId] = model;
        _digests = [.. Enumerable.Range(0, setting.Slices).Select(s =>
            RendezvousHashing.ComputeOrderDigest(
                Salt, RendezvousHashing.GetGroupKey(GetEntry(s), s % SlicesPerModel)))];
    }

    public int SlicesPerModel { get; }
    public Entry[] Entries { get; }

    public Entry GetEntry(int slice) => Entries[slice / SlicesPerModel];

    public int GetModelNumber(Hash256 model) => _numbers[model];

    public ulong GetOrderDigest(int slice) => _digests[slice];

    private static Entry CreateEntry(int number, int slices)
    {
        var name = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(name, number);
        return new Entry
        {
            ModelId = Hash256.Compute(name),
            Model = $"org/model-{number}",
            Revision = "main",
            InfoHashV1 = [],
            ManifestHash = default,
            MetainfoHash = default,
            MetainfoBytes = 1,
            PieceLength = 1 << 20,
            Pieces = slices << 10,
            PiecesPerSlice = 1 << 10,
            Bytes = slices * ChurnSettings.SliceBytes,
            Files = 1,
            Licence = "MIT",
            SliceLeaves = [.. Enumerable.Repeat(1 << 16, slices)],
        };
    }
}

/// <summary>
/// Places the initial replicas as in a catalogue that grew over time: in rendezvous order, among the nodes that are
/// online at a random moment of the first day.
/// </summary>
internal static class ChurnPlacement
{
    public static void Fill(ChurnWorld world)
    {
        var first = new TopCandidates(world.Setting.Policy.Copies);
        for (var slice = 0; slice < world.Slices.Length; slice++)
        {
            var digest = world.Catalogue.GetOrderDigest(slice);
            // The slices of a group are placed together, so the same nodes are online for all of them.
            var moment = new SplitMix64(digest);
            first.Clear();
            foreach (var node in world.Nodes)
                if (moment.NextBelow(100) < (node.Uptime.IsAlwaysOn ? 98 : 48)
                    && node.FreeBytes >= ChurnSettings.SliceBytes)
                    first.Add(
                        RendezvousHashing.ComputeScore(
                            digest, node.Digest, RendezvousHashing.GetWeight(node.PublishedFreeBytes)),
                        node.Number);
            foreach (var number in first.Nodes)
            {
                world.Nodes[number].FreeBytes -= ChurnSettings.SliceBytes;
                world.AddCopy(world.Nodes[number], slice);
            }
        }
    }
}

/// <summary>The candidates with the smallest scores, in order.</summary>
internal sealed class TopCandidates(int length)
{
    private readonly ulong[] _scores = new ulong[length];
    private readonly int[] _nodes = new int[length];
    private int _count;

    public ReadOnlySpan<int> Nodes => _nodes.AsSpan(0, _count);

    public void Clear() => _count = 0;

    public void Add(ulong score, int node)
    {
        if (_count == length && score >= _scores[^1]) return;
        var at = Math.Min(_count, length - 1);
        for (; at > 0 && _scores[at - 1] > score; at--)
            (_scores[at], _nodes[at]) = (_scores[at - 1], _nodes[at - 1]);
        (_scores[at], _nodes[at]) = (score, node);
        _count = Math.Min(_count + 1, length);
    }
}
