using System.Buffers.Binary;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Ranking;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Simulation.Churn;

/// <summary>The models of a run, with each slice's digest for rendezvous ordering.</summary>
internal sealed class ChurnCatalogue
{
    public static Hash256 Salt { get; } = Hash256.Compute("weightswarm epoch 0"u8);

    // Sizes in slices, and how many of a hundred models have each.
    private static readonly (int Slices, int Percent)[] _mix =
        [(4, 40), (16, 30), (64, 18), (140, 8), (400, 3), (700, 1)];

    private readonly ulong[] _digests;
    private readonly Dictionary<Hash256, ChurnModel> _byId;

    public ChurnCatalogue(ChurnSettings setting)
    {
        var sizes = _mix.SelectMany(size => Enumerable.Repeat(size.Slices, size.Percent)).ToList();
        List<ChurnModel> models = [];
        for (var first = 0; first < setting.Slices; first += models[^1].Slices)
        {
            // 37 is coprime with 100, so every hundred models have the exact mix, in a scrambled order.
            var slices = setting.IsMixed ? sizes[models.Count * 37 % 100] : setting.SlicesPerModel;
            models.Add(new ChurnModel(
                models.Count, CreateEntry(models.Count, Math.Min(slices, setting.Slices - first)), first));
        }
        Models = [.. models];
        _byId = models.ToDictionary(model => model.Entry.ModelId);
        _digests = [.. models.SelectMany(model => Enumerable.Range(0, model.Slices).Select(slice =>
            RendezvousHashing.ComputeOrderDigest(Salt, RendezvousHashing.GetGroupKey(model.Entry, slice))))];
    }

    public ChurnModel[] Models { get; }

    public ChurnModel GetModel(Hash256 model) => _byId[model];

    public ulong GetOrderDigest(int slice) => _digests[slice];

    private static CatalogueEntry CreateEntry(int number, int slices)
    {
        var name = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(name, number);
        return new CatalogueEntry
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
    /// <summary>Gives each copy to the next node in a model's order, those with room for all of it first.</summary>
    public static void FillByModel(ChurnWorld world)
    {
        foreach (var model in world.Catalogue.Models)
        {
            var digest = PlacementOrder.ComputeDigest(ChurnCatalogue.Salt, model.Entry);
            var moment = new SplitMix64(digest);
            var order = world.Nodes.Where(node => IsOnline(node, moment))
                .OrderBy(node => node.PublishedFreeBytes < model.Entry.Bytes).ThenBy(node => GetScore(node, digest));
            var (placed, wanted) = (0, model.Slices * world.Setting.Policy.Copies);
            foreach (var node in order)
                for (var end = Math.Min(wanted, placed + model.Slices);
                    placed < end && node.FreeBytes >= ChurnSettings.SliceBytes; placed++)
                {
                    node.FreeBytes -= ChurnSettings.SliceBytes;
                    world.AddCopy(node, model.FirstSlice + placed % model.Slices);
                }
        }
    }

    private static bool IsOnline(ChurnNode node, SplitMix64 moment) =>
        moment.NextBelow(100) < (node.Uptime.IsAlwaysOn ? 98 : 48);

    private static ulong GetScore(ChurnNode node, ulong digest) =>
        RendezvousHashing.ComputeScore(digest, node.Digest, RendezvousHashing.GetWeight(node.PublishedFreeBytes));

    /// <summary>Gives each group of slices to the first nodes in its own order.</summary>
    public static void FillByGroup(ChurnWorld world)
    {
        var first = new TopCandidates(world.Setting.Policy.Copies);
        for (var slice = 0; slice < world.Slices.Length; slice++)
        {
            var digest = world.Catalogue.GetOrderDigest(slice);
            // The slices of a group are placed together, so the same nodes are online for all of them.
            var moment = new SplitMix64(digest);
            first.Clear();
            foreach (var node in world.Nodes)
                if (IsOnline(node, moment) && node.FreeBytes >= ChurnSettings.SliceBytes)
                    first.Add(GetScore(node, digest), node.Number);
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
