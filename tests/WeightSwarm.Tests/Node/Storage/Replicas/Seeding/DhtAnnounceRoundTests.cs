using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Seeding;

public sealed class DhtAnnounceRoundTests
{
    private const int Minute = 60_000;

    [Fact]
    public void NextBatch_ReturnsRareModelsFirstAndV1TorrentsLast_EachOnce()
    {
        var round = new DhtAnnounceRound();
        List<DhtAnnouncedModel> models = [new("c", ["c-1", "c-old"], 7), new("b", [], 7), new("rare", ["rare-1"], 1)];
        Assert.Equal(["rare", "b"], round.NextBatch(models, 2));
        models.Add(new DhtAnnouncedModel("new", ["new-1"], 0));
        Assert.Equal(["new", "c", "new-1", "rare-1", "c-1", "c-old"], round.NextBatch(models, 50));
        Assert.Empty(round.NextBatch(models, 50));
        Assert.Equal(8, new DhtAnnounceRound().NextBatch(models, 50).Count);
    }

    [Theory]
    [InlineData(1, 15)]
    [InlineData(900, 15)]
    [InlineData(1500, 25)]
    [InlineData(4000, 25)]
    [InlineData(15_000, 25)]
    [InlineData(60_000, 100)]
    public void RoundLength_StaysBelowDhtExpiry_WherePossible(int torrents, int minutes) =>
        Assert.InRange(DhtAnnounceRound.GetLengthMs(torrents), (minutes - 1) * Minute, minutes * Minute);

    [Fact]
    public void Gap_IsAtMostOneSecond()
    {
        Assert.Equal(1000, DhtAnnounceRound.GetGapMs(0));
        Assert.Equal(1000, DhtAnnounceRound.GetGapMs(10));
        Assert.Equal(375, DhtAnnounceRound.GetGapMs(4000));
        Assert.Equal(100, DhtAnnounceRound.GetGapMs(1_000_000));
    }
}
