using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

public sealed partial class ReplicaDeletionManagerTests
{
    /// <summary>This node is full of a model that all peers hold. Peer 2 alone holds a new one.</summary>
    private CatalogueEntry StartFullNetwork(int peers = 3, bool rescues = false)
    {
        var policy = _bench.Core.Charter!.Policy with { RebalancesWhenFull = true, RescuesSingleCopies = rescues };
        _bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Charter(TestRecords.Founder, seq: 2, policy)));
        Start([.. Enumerable.Range(2, peers)]);
        var added = PublishOtherModel();
        PushRecord(2, RecordKind.Holding, added.ModelId.ToArray(), new V1.Holding
        {
            Verified = Google.Protobuf.ByteString.CopyFrom(SliceSet.All(4).ToBitmap()),
        });
        return added;
    }

    /// <summary>Advances time by four release waits, answering challenges as they are sent.</summary>
    private List<CoreOutput> AdvanceAnswering(Func<CoreOutput.PossessionChallengeRequest, bool> isProven)
    {
        List<CoreOutput> all = [];
        for (var passed = 0L; passed < 4 * _timings.ReleaseWaitMs; passed += 100)
        {
            var outputs = Advance(100);
            all.AddRange(outputs);
            foreach (var request in outputs.OfType<CoreOutput.PossessionChallengeRequest>())
                all.AddRange(Answer(
                    [request], isProven(request) ? StorageChallengeOutcome.Proven : StorageChallengeOutcome.NotHeld));
        }
        return all;
    }

    [Fact]
    public void Rebalancing_GivesTheFreedSpaceToTheNewModel()
    {
        var added = StartFullNetwork();

        var outputs = AdvanceAnswering(_ => true);
        _bench.Handle(new CoreInput.CapacityChanged(_entry.Bytes, _entry.Bytes, _entry.Bytes));

        Assert.Equal(
            4, outputs.OfType<CoreOutput.TrashSliceRequest>().Count(t => t.Reason == SliceDeletionReason.MakeRoom));
        Assert.All(
            GetOwnPersisted(outputs, RecordKind.ReleaseIntent),
            intent => Assert.Equal(added.ModelId.ToArray(), RecordBodyCodec.ReadReleaseIntent(intent).Beneficiary));
        Assert.Equal(
            Enumerable.Repeat(added.ModelId, 4),
            Advance(2 * _timings.PlanMs).OfType<CoreOutput.StartFetchRequest>().Select(fetch => fetch.Model));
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
        for (var i = 0; i < 100 && _bench.Core.GetReleaseTicketMs(Model, 0) == 0; i++)
            Answer(Advance(100), StorageChallengeOutcome.Proven);
        Assert.NotEqual(0, _bench.Core.GetReleaseTicketMs(Model, 0));

        if (change == "origin")
            _bench.Handle(new CoreInput.DownloadOriginChecked(
                Model, new UpstreamCheckResult(DownloadOriginState.Gone, "", 1, 1)));
        else if (change == "rules")
            _bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Charter(
                TestRecords.Founder, seq: 3, _bench.Core.Charter!.Policy with { RescuesSingleCopies = false })));
        else
            PushRecord(3, RecordKind.Holding, added.ModelId.ToArray(), new V1.Holding
            {
                Verified = Google.Protobuf.ByteString.CopyFrom(SliceSet.All(4).ToBitmap()),
            });

        Assert.Empty(AdvanceAnswering(_ => true).OfType<CoreOutput.TrashSliceRequest>());
    }
}
