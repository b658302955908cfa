using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.Tests.Node.Networking.Manifests;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

/// <summary>A disk has data that must be read before it counts, as after the restore of a backup.</summary>
public sealed class UncheckedDataTests
{
    [Theory]
    [InlineData(null, ModelLossRisk.Checking)]
    [InlineData(new[] { 1, 2 }, ModelLossRisk.Checking)]
    [InlineData(new[] { 1 }, ModelLossRisk.Lost)]
    public void Model_IsLostOnlyIfTheCheckCannotCompleteIt(int[]? unread, ModelLossRisk risk)
    {
        var entry = SwarmFixture.Model(0, slices: 3);
        var view = new SwarmFixture().WithCopies(1).With(entry).Node(1).Holds(1, 0).SeenBy(1);
        var found = view.Unchecked.Add(entry.ModelId, unread is null ? null : SliceSet.Create(unread));
        var reach = PeerReachability.FromView(view with { Unchecked = found }, SwarmFixture.Now);

        var health = Assert.Single(ModelHealthReport.Compute(reach).Models);

        Assert.Equal((risk, 0), (health.Risk, health.Counted));
        Assert.Equal(risk == ModelLossRisk.Lost, new AlertEvaluator(reach).FindModelsAtRisk().Count > 0);
    }

    [Fact]
    public async Task RarestSlice_IsReadFirst_AndRecordedBeforeTheRest()
    {
        using var mayFinish = new ManualResetEventSlim();
        var reader = new FaultyReader(new UncachedDiskReader());
        await using var rig = new ReplicaRig(reader: reader);
        reader.Fault = (path, offset) =>
        {
            if (path == rig.GetFilePath("a") && offset == 0) mayFinish.Wait(TimeSpan.FromMinutes(2));
            ((AutoAdvancingTimeProvider)rig.Get<TimeProvider>()).Advance(1_000);
            return null;
        };
        rig.AddPeer(PeerCopy.FirstSlice);
        await rig.RecordAsync();
        rig.Store.Models.Flags.Set(rig.Key, ModelFolderStateKey.Scan);

        await rig.ResumeAsync();
        await rig.WaitForStepAsync("core: verified 1");
        await rig.TickAsync();

        Assert.Equal([1], rig.Store.Models.Find(rig.Key)!.Verified.Slices);
        Assert.Matches(@"\d\d% done, .* to read, about \d+ s left", rig.Get<CheckProgress>().Note!.Text);
        mayFinish.Set();
        await rig.WaitForStepAsync("core: verified 0");
        await rig.TickAsync();
        Assert.Null(rig.Get<CheckProgress>().Note);
    }

    [Fact]
    public async Task DamagedModel_IsBeingCheckedFromTheStart_ButNotOnceItHasBeenRead()
    {
        await using var rig = new ReplicaRig();
        await rig.RecordAsync();
        rig.Store.Models.Remove(rig.Key);
        rig.Store.Entries.Save(rig.Content.Entry);
        File.WriteAllText(rig.GetFilePath("b"), "damaged");

        await rig.ResumeAsync();
        Assert.NotNull(rig.Get<CheckProgress>().Note);
        await rig.Get<UnrecordedReplicaFinder>().SearchAsync(default);

        await rig.TickUntilAsync(() => rig.Get<CheckProgress>().Note is null, "the end of the check");
        Assert.Equal([0], rig.Loaded.Held.Slices);
    }

    [Fact]
    public async Task SlicesOfARolledBackDatabase_AreBeingChecked()
    {
        await using var rig = new ReplicaRig();
        await rig.RecordAsync(0, 1);
        rig.Store.Scrubs.MarkAllSuspect(rig.Donation.Id);

        await rig.ResumeAsync();

        Assert.Contains(": 0% done", rig.Get<CheckProgress>().Note!.Text, StringComparison.Ordinal);
    }
}
