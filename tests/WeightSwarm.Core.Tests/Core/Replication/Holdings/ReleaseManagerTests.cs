using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

/// <summary>Tests releases, and the behaviour of a core before the startup load has finished.</summary>
public sealed class ReleaseManagerTests : ReleaseTestBase
{
    /// <summary>
    /// Otherwise a slice on a slow disk would be fetched again before it is reported, and the existing copy forgotten.
    /// </summary>
    [Fact]
    public void Fetch_WaitsForTheStartupLoad()
    {
        ConnectHolders(2);
        Bench.Handle(new CoreInput.CapacityChanged(1L << 40, 1L << 40, 1L << 40));
        Assert.Empty(Advance(5 * Timings.StartupQuietMs).OfType<CoreOutput.StartFetchRequest>());
        Bench.Handle(new CoreInput.StartupLoadCompleted());
        var fetched = Advance(4 * Timings.StartupQuietMs).OfType<CoreOutput.StartFetchRequest>();
        Assert.Equal([0, 1, 2, 3], fetched.Select(fetch => fetch.Slice).Distinct().Order());
    }

    [Fact]
    public void Drain_OthersProveTheirCopies_PublishesTheHoldingBeforeMovingData()
    {
        Start(2, 3);
        Demand();
        var outputs = Advance(Timings.ReleaseStepMs + Timings.PlanMs + Timings.ReleaseWaitMs + 500);
        Assert.Equal(4, GetOwnPersisted(outputs, RecordKind.ReleaseIntent).Count);

        var after = Answer(outputs, StorageChallengeOutcome.Proven);
        var challenges = outputs.Concat(after).OfType<CoreOutput.PossessionChallengeRequest>().ToList();
        Assert.Equal((8, 8), (challenges.Count, challenges.DistinctBy(challenge => challenge.Nonce).Count()));
        Assert.Equal([0, 1, 2, 3], after.OfType<CoreOutput.TrashSliceRequest>().Select(m => m.Slice).Order());
        Assert.All(
            after.OfType<CoreOutput.TrashSliceRequest>(), m => Assert.Equal((2, false), (m.CopiesLeft, m.Unproven)));
        foreach (var move in after.OfType<CoreOutput.TrashSliceRequest>())
        {
            var lastHolding = after.Take(after.IndexOf(move)).OfType<CoreOutput.SaveRecordRequest>()
                .Last(p => p.Record.Kind == RecordKind.Holding);
            var body = RecordBodyCodec.ReadHolding(lastHolding.Record);
            Assert.False(SliceSet.FromBitmap(body.Verified.Span, 4).Contains(move.Slice));
            Assert.True(SliceSet.FromBitmap(body.Trash.Span, 4).Contains(move.Slice));
        }
        Assert.Empty(Bench.Core.Held);
        Assert.Equal(4, Bench.Core.Trashed[Model].Count);
        Assert.Empty(Bench.Core.Releases);
    }

    [Fact]
    public void Drain_NobodyProves_WithdrawsAndKeepsEverything()
    {
        Start(2, 3);
        Demand();
        var outputs = Advance(Timings.ReleaseStepMs + Timings.PlanMs + Timings.ReleaseWaitMs + 500);
        var after = Answer(outputs, StorageChallengeOutcome.Failed);
        Assert.Empty(after.OfType<CoreOutput.TrashSliceRequest>());
        Assert.Equal(4, GetOwnPersisted(after, RecordKind.ReleaseIntent)
            .Count(r => RecordBodyCodec.ReadReleaseIntent(r).Cancelled));
        Assert.All(Bench.Core.Releases, r => Assert.Equal(ReleasePhase.BackingOff, r.Phase));
        Assert.Equal(4, Bench.Core.Held[Model].Count);
    }

    [Fact]
    public void Drain_ProofWithWrongNonce_IsIgnored()
    {
        Start(2, 3);
        Demand();
        var outputs = Advance(Timings.ReleaseStepMs + Timings.PlanMs + Timings.ReleaseWaitMs + 500);
        foreach (var request in outputs.OfType<CoreOutput.PossessionChallengeRequest>())
            Assert.Empty(Bench.Handle(new CoreInput.PossessionChallengeEnded(
                request.Holder, request.Model, request.Slice, new Nonce(request.Nonce.Value + 1),
                StorageChallengeOutcome.Proven, 0)));
        Assert.Equal(4, Bench.Core.Held[Model].Count);
    }

    [Fact]
    public void Drain_TooFewCopiesElsewhere_WaitsAndMarksSlicesAsReleasing()
    {
        Start(2);
        Demand();
        var outputs = Advance(2_000);
        Assert.Empty(GetOwnPersisted(outputs, RecordKind.ReleaseIntent));
        var holding = RecordBodyCodec.ReadHolding(GetOwnPersisted(outputs, RecordKind.Holding)[^1]);
        Assert.Equal(SliceSet.All(4), SliceSet.FromBitmap(holding.Releasing.Span, 4));
        Assert.All(Bench.Core.Releases, r => Assert.Equal("waiting for copies elsewhere: 1 of 2 seen", r.StatusText));
    }

    [Fact]
    public void Holding_SaysThatItWaits_UntilADeadlineIsSet()
    {
        Start(2);
        Demand();
        Assert.True(Waits(Advance(2_000)));

        Demand(deadlineUnixMs: Bench.Now.UnixMs + 3_600_000);
        Assert.False(Waits(Advance(4_000)));

        bool Waits(List<CoreOutput> outputs) =>
            RecordBodyCodec.ReadHolding(GetOwnPersisted(outputs, RecordKind.Holding)[^1]).Waits;
    }

    [Fact]
    public void FreeSpaceRequest_ForFewBytes_SelectsAMinimalStableSetOfSlices()
    {
        Start(2);
        Demand(bytes: Entry.GetSliceBytes(0) + 1);
        Advance(1_500);
        var chosen = Bench.Core.Releases.Select(r => r.Slice).ToList();
        Assert.Equal(2, chosen.Count);
        Advance(3_000);
        Assert.Equal(chosen, Bench.Core.Releases.Select(r => r.Slice));
        Bench.Handle(new CoreInput.FreeUpSpaceRequestsChanged([]));
        Advance(1_500);
        Assert.Empty(Bench.Core.Releases);
    }

    [Fact]
    public void Deadline_Passed_ReleasesUnprovenAndReportsCopiesLeft()
    {
        Start(2);
        Demand(deadlineUnixMs: Bench.Now.UnixMs + 4_000);
        Assert.Empty(Advance(3_500).OfType<CoreOutput.TrashSliceRequest>());
        var outputs = Advance(2_000);
        Assert.Equal(4, outputs.OfType<CoreOutput.TrashSliceRequest>().Count(m => m.Unproven && m.CopiesLeft == 1));
        var intents = GetOwnPersisted(outputs, RecordKind.ReleaseIntent).Select(RecordBodyCodec.ReadReleaseIntent)
            .ToList();
        Assert.All(intents, i => Assert.Equal((true, 1u, "drain"), (i.Unproven, i.CopiesLeft, i.Reason)));
        Assert.Equal(4, intents.Count);
    }

    [Fact]
    public void Deadline_IsNotTriggeredByAClockJump()
    {
        Start(2);
        Demand(deadlineUnixMs: Bench.Now.UnixMs + 3_600_000);
        Advance(1_500);
        Bench.SetClock(Bench.Now.UnixMs + 10 * 3_600_000);
        Assert.Empty(Advance(2_000).OfType<CoreOutput.TrashSliceRequest>());
        Assert.NotNull(Bench.Core.ClockSuspectReason);
    }

    [Fact]
    public void Restart_CancelsIntentsFromAnEarlierRun()
    {
        var intent = RecordEnvelopeCodec.Write(
            TestRecords.Alice, TestRecords.Network, RecordKind.ReleaseIntent,
            RecordBodyCodec.CreateSliceSubject(Model, 2),
            new V1.ReleaseIntent { TicketMs = 5 }, 1, Bench.Now.UnixMs, 20_000);
        Bench.Handle(new CoreInput.RecordsRestored([intent.Bytes]));
        Start(2, 3);
        Assert.DoesNotContain(Bench.Core.Records, r =>
            r.Kind == RecordKind.ReleaseIntent && !RecordBodyCodec.ReadReleaseIntent(r).Cancelled);
    }

    [Fact]
    public void FilesServedInPlace_AreNeverReleased()
    {
        Start(2, 3);
        Bench.Handle(new CoreInput.HeldSlicesReported(Model, SliceSet.All(4), InPlace: true));
        Demand(deadlineUnixMs: Bench.Now.UnixMs);
        Assert.Empty(Advance(8_000).OfType<CoreOutput.TrashSliceRequest>());
    }

    [Fact]
    public void Trim_LastingSurplus_AnnouncesButKeepsDataWithoutProofs()
    {
        Start(2, 3, 4, 5);
        var outputs = Advance(Timings.EntrySettleMs + Timings.SurplusMs + 8_000);
        var intents = GetOwnPersisted(outputs, RecordKind.ReleaseIntent)
            .Where(r => !RecordBodyCodec.ReadReleaseIntent(r).Cancelled);
        Assert.Equal([0, 1, 2, 3], intents.Select(RecordBodyCodec.GetSlice).Distinct().Order());
        Assert.Empty(outputs.OfType<CoreOutput.TrashSliceRequest>());
        // The other holders give no proofs, so the node keeps everything.
        Assert.Equal(4, Bench.Core.Held[Model].Count);
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(4, true)]
    public void Trim_NeedsEverySliceToHaveAHolder(int held, bool isTrimmed)
    {
        Start(2, 3, 4, 5);
        var added = PublishOtherModel().ModelId;
        Bench.Handle(new CoreInput.HeldSlicesReported(added, SliceSet.All(held), InPlace: false));
        var holding = new V1.Holding { Verified = Google.Protobuf.ByteString.CopyFrom(SliceSet.All(held).ToBitmap()) };
        foreach (var peer in Peers.Keys) PushRecord(peer, RecordKind.Holding, added.ToArray(), holding);

        var outputs = Advance(Timings.EntrySettleMs + Timings.SurplusMs + 8_000);

        Assert.Equal(
            isTrimmed,
            GetOwnPersisted(outputs, RecordKind.ReleaseIntent).Select(RecordBodyCodec.GetModel).Contains(added));
    }

    [Fact]
    public void Trim_IsSuspended_WhileTheOriginIsGone()
    {
        Start(2, 3, 4, 5, 6, 7);
        Bench.Handle(
            new CoreInput.OriginChecked(Model, new OriginCheckResult(OriginStatus.Gone, "", 1, 1)));
        Assert.Empty(
            GetOwnPersisted(Advance(Timings.EntrySettleMs + Timings.SurplusMs + 8_000), RecordKind.ReleaseIntent));
        Assert.Empty(Bench.Core.Releases);

        Bench.Handle(
            new CoreInput.OriginChecked(Model, new OriginCheckResult(OriginStatus.There, "", 2, 2)));
        Advance(Timings.SurplusMs + 2_000);
        Assert.Equal(4, Bench.Core.Releases.Length);
    }

    [Fact]
    public void Trim_AfterTheTargetIsLowered_WaitsAgain()
    {
        Start(2, 3, 4, 5);
        Advance(Timings.SurplusMs + 2_000);
        Assert.Equal(4, Bench.Core.Releases.Length);

        var lowered = Bench.Core.Charter!.Policy with { Copies = 1 };
        Bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Charter(TestRecords.Founder, seq: 2, lowered)));
        Advance(Timings.SurplusMs - 1_000);
        Assert.Empty(Bench.Core.Releases);
        Advance(4_000);
        Assert.Equal(4, Bench.Core.Releases.Length);
    }

    [Theory]
    [InlineData(true, true, 4)]
    [InlineData(true, false, 0)]
    [InlineData(false, true, 0)]
    public void FullVolume_LeavesOneCopy_OnlyAfterTheWeekAndAFullProof(bool isOverdue, bool isIntact, int released)
    {
        Start(2);
        var demand = new FreeUpSpaceRequest(
            "/donation", ReleaseReason.LowSpace, long.MaxValue, DeadlineUnixMs: null,
            ImmutableSortedDictionary<Hash256, SliceSet>.Empty.Add(Model, SliceSet.All(4)));
        Bench.Handle(new CoreInput.FreeUpSpaceRequestsChanged([demand with { AcceptsOneCopy = isOverdue }]));

        var outputs = AdvanceAnswering(request => isIntact || !request.NeedsEveryPiece);

        Assert.Equal(released, outputs.OfType<CoreOutput.TrashSliceRequest>().Count());
    }

    [Fact]
    public void Trim_AtTheMargin_ReleasesNothing()
    {
        Start(2, 3, 4);
        Advance(Timings.EntrySettleMs + Timings.SurplusMs + 8_000);
        Assert.Empty(Bench.Core.Releases);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Shrink_SparesAPinnedModel_UnlessAnOnlyCopyIsAtStake(bool hasDeadline, bool acceptsOneCopy)
    {
        var unique = PublishOtherModel().ModelId;
        Bench.Handle(new CoreInput.HeldSlicesReported(unique, SliceSet.All(4), InPlace: false));
        Bench.Handle(new CoreInput.PinsChanged([Model]));
        Start(2, 3);

        var demand = new FreeUpSpaceRequest(
            "/donation", ReleaseReason.Shrink, Entry.Bytes, hasDeadline ? Bench.Now.UnixMs + 60_000 : null,
            new[] { Model, unique }.ToImmutableSortedDictionary(model => model, _ => SliceSet.All(4)));
        Bench.Handle(new CoreInput.FreeUpSpaceRequestsChanged([demand with { AcceptsOneCopy = acceptsOneCopy }]));
        Advance(2 * Timings.PlanMs);

        var expected = hasDeadline || acceptsOneCopy ? Model : unique;
        Assert.Equal(Enumerable.Repeat(expected, 4), Bench.Core.Releases.Select(r => r.Model));
    }
}
