using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

public sealed class FileSizeCheckTests
{
    [Fact]
    public void Sample_CoversEveryDonationAndAsManyModelsAsFit_InAnyOrderOfListing()
    {
        var (model, large, small) = (ScrubbedModel.CreateHeld("m"), Guid.NewGuid(), Guid.NewGuid());
        var models = Enumerable.Range(0, 2_000).Select(n => model with
        {
            Key = model.Key with { Folder = $"m{n}" },
            Donation = n < 1_990 ? large : small,
        }).ToList();
        var sample = FileSizeCheck.SelectSample(models);
        Assert.Equal(FileSizeCheck.MaxFrequentFiles, sample.Count);
        Assert.Distinct(sample.Select(each => each.Model.Key));
        Assert.Equal(10, sample.Count(each => each.Model.Donation == small));
        Assert.Equal(sample, FileSizeCheck.SelectSample(Enumerable.Reverse(models)));
    }
}
