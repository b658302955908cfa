using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

public sealed class SpaceRebalancingTests : ReleaseTestBase
{
    /// <summary>This node is full of a model that all peers hold. Peer 2 alone holds a new one, if any does.</summary>
    private CatalogueEntry StartFullNetwork(int peers = 3, bool rescues = false, bool isHeld = true)
    {
        var policy = Bench.Core.Charter!.Policy with { RebalancesWhenFull = true, RescuesSingleCopies = rescues };
        Bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Charter(TestRecords.Founder, seq: 2, policy)));
        Bench.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo([], "", "", false, "test", 0)));
        // The emptiest holder makes room, and each peer has one byte.
        Bench.Handle(new CoreInput.CapacityChanged(2, 2, Entry.Bytes));
        Start([.. Enumerable.Range(2, peers)]);
        var added = PublishOtherModel();
        if (!isHeld) return added;
        PushRecord(2, RecordKind.Holding, added.ModelId.ToArray(), new V1.Holding
        {
            Verified = Google.Protobuf.ByteString.CopyFrom(SliceSet.All(4).ToBitmap()),
        });
        return added;
    }

    [Fact]
    public void Rebalancing_GivesTheFreedSpaceToTheNewModel()
    {
        var added = StartFullNetwork();

        var outputs = AdvanceAnswering(_ => true);
        Bench.Handle(new CoreInput.CapacityChanged(Entry.Bytes, Entry.Bytes, Entry.Bytes));

        Assert.Equal(
            4, outputs.OfType<CoreOutput.TrashSliceRequest>().Count(t => t.Reason == ReleaseReason.MakeRoom));
        Assert.All(
            GetOwnPersisted(outputs, RecordKind.ReleaseIntent),
            intent => Assert.Equal(added.ModelId.ToArray(), RecordBodyCodec.ReadReleaseIntent(intent).Beneficiary));
        Assert.Equal(
            Enumerable.Repeat(added.ModelId, 4),
            Advance(4 * Timings.PlanMs).OfType<CoreOutput.StartFetchRequest>().Select(fetch => fetch.Model));
    }

    [Fact]
    public void Rebalancing_GivesUpTheRestOfTheCopy_WhenTheNewModelNeedsNoMore()
    {
        var added = StartFullNetwork(peers: 2, rescues: true);
        var first = AdvanceAnswering(request => request.Model == added.ModelId || request.Slice == 0);
        Assert.Single(first.OfType<CoreOutput.TrashSliceRequest>());

        PushRecord(3, RecordKind.Holding, added.ModelId.ToArray(), new V1.Holding
        {
            Verified = Google.Protobuf.ByteString.CopyFrom(SliceSet.All(4).ToBitmap()),
        });

        Assert.Equal(3, AdvanceAnswering(_ => true).OfType<CoreOutput.TrashSliceRequest>().Count());
    }

    [Theory]
    [InlineData(true, 4)]
    [InlineData(false, 0)]
    public void Rebalancing_ForAModelWithoutHolders_NeedsAUsableOrigin(bool isUsable, int released)
    {
        var added = StartFullNetwork(isHeld: false);

        Bench.Handle(new CoreInput.UsableOriginsChanged(isUsable ? [added.ModelId] : []));

        Assert.Equal(
            Enumerable.Repeat(3, released),
            AdvanceAnswering(request => request.Model == Model).OfType<CoreOutput.TrashSliceRequest>()
                .Select(trash => trash.CopiesLeft));
    }

    [Fact]
    public void Pin_IsPublished_AndKeepsTheCopy()
    {
        StartFullNetwork();

        Bench.Handle(new CoreInput.PinsChanged([Model]));

        Assert.Empty(AdvanceAnswering(_ => true).OfType<CoreOutput.TrashSliceRequest>());
        Assert.True(Bench.Core.View!.Find(Model)!.Holders.Single(holder => holder.Node == Bench.Core.Self).IsPinned);
    }

    [Fact]
    public void Rebalancing_NewModelIsNotProven_AnnouncesNothing()
    {
        var added = StartFullNetwork();

        var outputs = AdvanceAnswering(request => (request.Model, request.Slice) != (added.ModelId, 3));

        Assert.Contains(
            outputs.OfType<CoreOutput.PossessionChallengeRequest>(), request => request.Model == added.ModelId);
        Assert.Empty(GetOwnPersisted(outputs, RecordKind.ReleaseIntent));
    }

    [Fact]
    public void Rebalancing_OnlyTwoOtherCopiesAreProven_ReleasesNothing()
    {
        StartFullNetwork();

        var outputs = AdvanceAnswering(request => request.Holder != new SimKey(7, 4).Id);

        Assert.Contains(outputs.OfType<CoreOutput.PossessionChallengeRequest>(), request => request.Model == Model);
        Assert.Empty(outputs.OfType<CoreOutput.TrashSliceRequest>());
    }

    [Theory]
    [InlineData(false, true, 0)]
    [InlineData(true, false, 0)]
    [InlineData(true, true, 4)]
    public void Rescue_LeavesTwoCopies_IfTheRulesAllowIt_AndBothAreProven(bool rescues, bool bothProve, int released)
    {
        StartFullNetwork(peers: 2, rescues);

        var outputs = AdvanceAnswering(request => bothProve || request.Holder != new SimKey(7, 3).Id);

        Assert.Equal(
            Enumerable.Repeat(2, released), outputs.OfType<CoreOutput.TrashSliceRequest>().Select(t => t.CopiesLeft));
    }

    [Theory]
    [InlineData("origin")]
    [InlineData("rules")]
    [InlineData("second copy")]
    public void Rescue_IsWithdrawn_IfItsConditionsEndAfterTheAnnouncement(string change)
    {
        var added = StartFullNetwork(peers: 2, rescues: true);
        for (var i = 0; i < 100 && Bench.Core.GetReleaseTicketMs(Model, 0) == 0; i++)
            Answer(Advance(100), StorageChallengeOutcome.Proven);
        Assert.NotEqual(0, Bench.Core.GetReleaseTicketMs(Model, 0));

        if (change == "origin")
            Bench.Handle(new CoreInput.OriginChecked(
                Model, new OriginCheckResult(OriginStatus.Gone, "", 1, 1)));
        else if (change == "rules")
            Bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Charter(
                TestRecords.Founder, seq: 3, Bench.Core.Charter!.Policy with { RescuesSingleCopies = false })));
        else
            PushRecord(3, RecordKind.Holding, added.ModelId.ToArray(), new V1.Holding
            {
                Verified = Google.Protobuf.ByteString.CopyFrom(SliceSet.All(4).ToBitmap()),
            });

        Assert.Empty(AdvanceAnswering(_ => true).OfType<CoreOutput.TrashSliceRequest>());
    }

    [Fact]
    public void Rebalancing_IsSwitchedOffAfterTheFirstRelease_ReleasesNoMore()
    {
        var added = StartFullNetwork();
        var outputs = AdvanceAnswering(request => request.Model == added.ModelId || request.Slice == 0);
        Assert.Single(outputs.OfType<CoreOutput.TrashSliceRequest>());

        Bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Charter(
            TestRecords.Founder, seq: 3, Bench.Core.Charter!.Policy with { RebalancesWhenFull = false })));
        Advance(Timings.PlanMs);

        Assert.DoesNotContain(
            AdvanceAnswering(_ => true).OfType<CoreOutput.TrashSliceRequest>(),
            trash => trash.Reason == ReleaseReason.MakeRoom);
    }
}
