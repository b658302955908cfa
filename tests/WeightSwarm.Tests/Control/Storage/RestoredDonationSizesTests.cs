using WeightSwarm.Control.Storage;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Control.Storage;

public sealed class RestoredDonationSizesTests
{
    /// <summary>A backed-up quota of null stands for a released version's backup, and 0 for no donation.</summary>
    [Theory]
    [InlineData(null, 100, true, true)]
    [InlineData(null, null, true, true)]
    [InlineData(100, 100, false, false)]
    [InlineData(100, 200, true, true)]
    [InlineData(100, null, true, true)]
    [InlineData(0, null, true, false)]
    public void OldSize_YieldsToTheDisk_UntilItChanges(int? backedUp, int? surviving, bool yields, bool awaitsDisk)
    {
        using var folder = new TempFolder();
        using var store = StoreFiles.Open(folder);
        var (values, id) = (store.Values, Guid.NewGuid());
        var donation = surviving is null ? null : new Donation(id, "/disk", surviving.Value, 0, 0, Returning: false);
        var sizes = new RestoredDonationSizes(values, _ => donation);
        values.DonationsRestored.Save(true);
        if (backedUp is { } quota)
        {
            values.ConfiguredQuota("/disk").Save(new(id, 5));
            values.BackedUpQuotas.Save(quota == 0 ? [] : new Dictionary<Guid, long> { [id] = quota });
        }

        Start(5);
        Start(5);
        Assert.Equal((yields, awaitsDisk), (sizes.YieldsToDisk("/disk"), sizes.AwaitsDisk("/disk")));
        Start(7);
        Assert.False(sizes.YieldsToDisk("/disk"));

        void Start(long bytes)
        {
            sizes.Record([("/disk", bytes)]);
            sizes.ForgetIfChanged("/disk", bytes);
        }
    }

    [Fact]
    public void Percentage_AwaitsItsDiskUntilItChanges_ExceptInTheDefaultFolder()
    {
        using var folder = new TempFolder();
        using var store = StoreFiles.Open(folder);
        var sizes = new RestoredDonationSizes(store.Values, _ => null);
        store.Values.DonationsRestored.Save(true);

        sizes.Record([("/disk", 50u), ("", 50u)]);
        sizes.ForgetIfChanged("/disk", 50u);
        Assert.Equal((true, false), (sizes.AwaitsDisk("/disk"), sizes.AwaitsDisk("")));
        sizes.ForgetIfChanged("/disk", 60u);
        Assert.Equal((false, false), (sizes.AwaitsDisk("/disk"), sizes.YieldsToDisk("/disk")));
    }

    [Fact]
    public void FolderThatWasBeingEmptied_StaysRecordedAsTakenBack()
    {
        using var folder = new TempFolder();
        using var store = StoreFiles.Open(folder);
        var (values, applied) = (store.Values, new ConfiguredFolderQuota(Guid.NewGuid(), 5));
        var sizes = new RestoredDonationSizes(values, _ => null);
        values.ConfiguredQuota("/disk").Save(applied);
        values.BackedUpQuotas.Save([]);
        values.DonationsRestored.Save(true);

        sizes.Record([("/disk", 5L)]);
        Assert.False(sizes.AwaitsDisk("/disk"));
        Assert.Equal(applied, values.ConfiguredQuota("/disk").Get());
    }
}
