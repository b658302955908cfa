using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.State.Store.Released;

/// <summary>State written by a released version opens without loss.</summary>
public sealed class ReleasedStateTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly string _state;

    public ReleasedStateTests() => _state = ReleasedState.UnpackInto(_folder.Root);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Keys_KeepTheirIdentity()
    {
        using var state = StateFolder.Acquire(_state);
        using var key = NodeKey.LoadOrCreate(state.NodeKeyPath);
        Assert.Equal(ReleasedState.Node, $"{key.Id}");
        using var store = NodeStore.Open(_state, StoreFiles.Time);
        var network = store.Membership.Get()!.Network;
        Assert.Equal(ReleasedState.Network, $"{network}");
        Assert.True(File.Exists(state.GetFounderKeyPath(network)), "the founder's key is missing");
    }

    [Fact]
    public void Store_KeepsModelsRecordsAndContent()
    {
        using var store = NodeStore.Open(_state, StoreFiles.Time);
        Assert.True(store.ClosedCleanly);
        Assert.Equal(
            [(ReleasedState.TheirModel, false, SliceSet.Create([0])),
                (ReleasedState.OwnModel, true, SliceSet.Create([0]))],
            store.Models.List().Select(m => ($"{m.Key.Model}", m.InPlace, m.Verified)));
        Assert.All(store.Models.List(), model => Assert.True(Directory.Exists(model.Key.Folder), model.Key.Folder));
        Assert.NotEmpty(store.Records.LoadAll());
        Assert.Equal(4, store.Content.List().Count);
        Assert.All(store.Content.List(), hash =>
            Assert.Equal(StoredFileReadOutcome.Found, store.Content.Read(hash).Outcome));
    }

    [Fact]
    public void StoreOfVersion08_KeepsItsAuditResults()
    {
        using var folder = new TempFolder();
        using var store = NodeStore.Open(
            ReleasedState.UnpackInto(folder.Root, ReleasedState.Version08), StoreFiles.Time);
        var audits = store.Audits.Load();
        Assert.Equal([0, 1, 0, 1, 0, 1], audits.Select(audit => audit.Key.Slice));
        Assert.All(audits, audit => Assert.Equal(
            ("7bvd2hrvd7ln4r5jkd4nqojgntlmxxznvfxq5bdaabbtepssawrq", 1, 0),
            ($"{audit.Key.Holder}", audit.Value.Passes, audit.Value.Fails)));
        Assert.Equal(1_799_587_848_869, audits.Max(audit => audit.Value.PassedMs));
    }

    [Fact]
    public void Donation_IsPresent()
    {
        using var key = NodeKey.LoadOrCreate(Path.Combine(_state, "node.key"));
        using var store = NodeStore.Open(_state, StoreFiles.Time);
        var ledger = new DonationLedger(store.Donations, key.Id, _state, new LinuxVolumeInspector(), StoreFiles.Time);
        var donation = Assert.Single(ledger.GetStatus());
        Assert.Equal(DonationState.Present, donation.State);
        Assert.Equal(
            (Path.Combine(_state, "donation"), 50_000_000L, false),
            (donation.Donation.Path, donation.Donation.QuotaBytes, donation.Donation.Returning));
        Assert.Equal(
            FolderVersionComparison.InStep, new BackupRollbackDetector(store.Donations, ledger).Compare(donation));
    }

    [Fact]
    public void Settings_AreKept()
    {
        using var store = NodeStore.Open(_state, StoreFiles.Time);
        Assert.Equal(
            [("mon-fri 08:00-18:00", 2_000_000, null), ("", null, 5_000_000)],
            store.Limits.Load().Select(rule => (rule.When, rule.Up, rule.Down)));
        Assert.Equal(new FailureDomainLabels("acme", "attic", 3320, "DE"), store.Values.Labels.Get());
        var declined = Assert.Single(store.Declines.Load());
        Assert.Equal(
            (1, "CC-BY-NC-*", 200_000_000_000L, "no room"),
            (declined.Number, declined.Rule.Licence, declined.Rule.LargerThan, declined.Rule.Reason));
    }
}
