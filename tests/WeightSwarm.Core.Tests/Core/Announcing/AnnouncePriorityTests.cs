using WeightSwarm.Core.Announcing;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Announcing;

public sealed class AnnouncePriorityTests
{
    private const int BehindNat = 9;

    private static readonly ReplicationPolicy _policy = new SwarmFixture().WithCopies(3).Node(1).SeenBy(1).Policy;

    [Fact]
    public void VanishedModels_ComeFirst_ThenRareOnes_ThenTheRest()
    {
        var verdict = OriginAvailabilityVerdict.FromReports(
            default, [new(default, new(OriginStatus.Gated, "", 5, 5))], TimingProfile.Real);
        var (common, rare, onlyHere) = (Create(1, 1, 2, 3), Create(2, 1, 2), Create(3, 1));
        var vanished = Create(4, 1, 2, 3, 4, 5) with { Origin = verdict };

        Assert.Equal(
            new[] { vanished, onlyHere, rare, common }.Select(model => model.Entry.ModelId),
            Select([common, rare, onlyHere, vanished], node: 1, maxKeys: 100));
    }

    [Fact]
    public void ReachableHolders_DivideTheModels()
    {
        var models = Enumerable.Range(0, 900).Select(number => Create(number, 1, 2, 3, BehindNat)).ToList();

        var announced = Enumerable.Range(1, 3).SelectMany(node => Select(models, node, maxKeys: 340));

        Assert.Equal(models.Count, announced.Distinct().Count());
    }

    [Fact]
    public void HolderBehindNat_StartsWithWhatNoReachableMemberHas()
    {
        var shared = Enumerable.Range(0, 50).Select(number => Create(number, 1, BehindNat));
        var hidden = Create(50, BehindNat, BehindNat + 1);

        Assert.Equal([hidden.Entry.ModelId], Select([.. shared, hidden], BehindNat, maxKeys: 1));
    }

    [Fact]
    public void HoldersOfOtherSlices_DoNotStandInForThisNode()
    {
        var model = Create(1) with { Holders = [Hold(1, 0), Hold(2, 1)] };

        Assert.All([1, 2], node => Assert.Equal((0, 1), (Rate(model, node).Rank, Rate(model, node).Copies)));
    }

    [Fact]
    public void Model_GetsAllItsKeysOrNone()
    {
        var models = Enumerable.Range(0, 5).Select(number => new AnnouncedModel(
            SwarmFixture.Id(number).Hash, [CreateKey("shared name"), CreateKey($"{number}a"), CreateKey($"{number}b")],
            default));

        Assert.Equal(2, AnnouncedModel.Select(models, maxKeys: 6).Count);
    }

    [Theory]
    [InlineData("", false, true)]
    [InlineData("https://example.org/model/", true, true)]
    [InlineData("https://example.org/model/", false, false)]
    public void Version2Hash_IsAnnounced_OnlyIfTheModelCanBeLost(string origin, bool hasChanged, bool isAnnounced)
    {
        var entry = SwarmFixture.Model(1, slices: 1) with { Origin = origin };

        var hashes = DhtKey.ListForTorrents(entry, "v1", hasChanged).Select(key => key.Hash);

        string[] always = [new('0', 40), "v1"];
        Assert.Equal(isAnnounced ? [.. always, $"{entry.ModelId}"[..40]] : always, hashes);
    }

    private static ModelView Create(int number, params int[] holders) =>
        new(SwarmFixture.Model(number, slices: 2), [.. holders.Select(node => Hold(node, 0, 1))], []);

    private static ModelSlicesOnNode Hold(int node, params int[] slices) =>
        new(SwarmFixture.Id(node), SliceSet.Create(slices), SliceSet.Empty, InPlace: false);

    private static DhtKey CreateKey(string hash) => new(hash, DhtKeyKind.Hybrid, default, "");

    private static AnnouncePriority Rate(ModelView model, int node) => AnnouncePriority.Compute(
        model, _policy, SwarmFixture.Id(node), holder => holder.CompareTo(SwarmFixture.Id(BehindNat)) < 0);

    private static IEnumerable<Hash256> Select(List<ModelView> models, int node, int maxKeys) => AnnouncedModel.Select(
        models.Select(one => new AnnouncedModel(one.Entry.ModelId, [CreateKey(one.Entry.Model)], Rate(one, node))),
        maxKeys).Select(model => model.Id);
}
