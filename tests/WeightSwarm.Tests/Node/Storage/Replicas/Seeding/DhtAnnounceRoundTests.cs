using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Seeding;

public sealed class DhtAnnounceRoundTests
{
    private const int Minute = 60_000;

    private readonly DhtAnnounceRound _round = new();

    [Fact]
    public void Round_HasRareModelsFirstAndV1TorrentsLast_EachOnce()
    {
        List<DhtAnnouncedModel> models = [new("c", ["c-1", "c-old"], 7), new("b", [], 7), new("rare", ["rare-1"], 1)];
        Assert.Equal(["rare", "b"], Take(models, 2));
        Assert.Equal(["c", "rare-1", "c-1", "c-old"], Take(models, 50));
        Assert.Empty(Take(models, 50));
        models.Add(new DhtAnnouncedModel("new", ["new-1"], 9));
        Assert.Equal(["new", "new-1"], Take(models, 50));
        _round.Restart();
        Assert.Equal(["rare", "b", "c", "new", "rare-1", "c-1", "c-old", "new-1"], Take(models, 50));
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(1000, true)]
    public void NewModel_OvertakesAThousandOthers(int announced, bool startsNextRound)
    {
        var models = Enumerable.Range(0, 1000).Select(number => new DhtAnnouncedModel($"{number}", [], 1)).ToList();
        Take(models, announced);
        if (startsNextRound) _round.Restart();

        models.Add(new DhtAnnouncedModel("new", ["new-1"], 1));

        Assert.Equal(["new", "new-1"], Take(models, 2));
    }

    [Theory]
    [InlineData(1, 25)]
    [InlineData(900, 25)]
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

    private List<string> Take(List<DhtAnnouncedModel> models, int count)
    {
        _round.Update(models);
        return [.. Enumerable.Range(0, count).Select(_ => _round.TakeNext()).OfType<string>()];
    }
}
