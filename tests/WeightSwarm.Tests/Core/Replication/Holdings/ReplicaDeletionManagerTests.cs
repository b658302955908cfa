using System.Collections.Immutable;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

/// <summary>
/// Tests releases in a complete core, and its behaviour before the startup load has finished. The test acts as the
/// other holders. Uses drill timings and a target of two copies.
/// </summary>
public sealed partial class ReplicaDeletionManagerTests
{
    private static readonly TimingProfile _timings = TimingProfile.Drill;

    private readonly CatalogueEntry _entry = TestRecords.EntryValue("org/model");
    private readonly Dictionary<int, SessionId> _peers = [];
    private CoreRig _bench = new();
    private uint _usualAbsenceS;

    private Hash256 Model => _entry.ModelId;

    /// <summary>Starts with all four slices on this node and on the given peers.</summary>
    private void Start(params int[] peers)
    {
        _bench.Handle(new CoreInput.HeldSlicesReported(Model, SliceSet.All(4), InPlace: false));
        _bench.Handle(new CoreInput.StartupLoadCompleted());
        ConnectHolders(peers);
    }

    /// <summary>Connects the given peers, each holding all four slices.</summary>
    private void ConnectHolders(params int[] peers)
    {
        _bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Entry(TestRecords.Founder, "org/model")));
        foreach (var peer in peers)
        {
            _peers[peer] = _bench.OpenLink(peer);
            PushRecord(peer, RecordKind.Node, [], new V1.Node
            {
                FreeBytes = 1,
                UsualAbsenceS = _usualAbsenceS,
                // The holders with the largest donations keep their copies, so this node is the one to trim.
                DonatedBytes = 1UL << 50,
                Endpoints =
                {
                    new V1.Endpoint
                    {
                        Ip = Google.Protobuf.ByteString.CopyFrom(10, 0, (byte)peer, 1),
                        GossipPort = 7000,
                    },
                },
            });
            PushRecord(peer, RecordKind.Holding, Model.ToArray(), new V1.Holding
            {
                Verified = Google.Protobuf.ByteString.CopyFrom(SliceSet.All(4).ToBitmap()),
            });
        }
        Advance(_timings.StartupQuietMs + 200);
    }

    private void PushRecord(int peer, RecordKind kind, byte[] subject, Google.Protobuf.IMessage body) =>
        _bench.Frame(_peers[peer], CoreRig.Push(RecordEnvelopeCodec.Write(
            new SimKey(7, peer), TestRecords.Network, kind, subject, body, (ulong)_bench.Now.UnixMs, _bench.Now.UnixMs,
            30_000)));

    /// <summary>Advances time while the peers answer every ping.</summary>
    private List<CoreOutput> Advance(long ms)
    {
        List<CoreOutput> all = [];
        for (var passed = 0L; passed < ms; passed += 100)
        {
            var outputs = _bench.Ticks(100);
            all.AddRange(outputs);
            foreach (var send in outputs.OfType<CoreOutput.SendFrameRequest>().Where(s => s.Frame.Ping is not null))
                all.AddRange(_bench.Frame(send.Session, new V1.Frame
                {
                    Pong = new V1.Pong { Nonce = send.Frame.Ping.Nonce, UnixMs = (ulong)_bench.Now.UnixMs },
                }));
        }
        return all;
    }

    private void Demand(long bytes = long.MaxValue, long? deadlineUnixMs = null) =>
        _bench.Handle(new CoreInput.FreeUpSpaceRequestsChanged([new FreeUpSpaceRequest(
            "/donation", SliceDeletionReason.Drain, bytes, deadlineUnixMs,
            ImmutableSortedDictionary<Hash256, SliceSet>.Empty.Add(Model, SliceSet.All(4)))]));

    private List<CoreOutput> Answer(IEnumerable<CoreOutput> outputs, StorageChallengeOutcome outcome) =>
        [.. outputs.OfType<CoreOutput.PossessionChallengeRequest>()
            .SelectMany(request => _bench.Handle(new CoreInput.PossessionChallengeEnded(
                request.Holder, request.Model, request.Slice, request.Nonce, outcome, 0)))];

    private static List<Record> GetOwnPersisted(IEnumerable<CoreOutput> outputs, RecordKind kind) =>
        [.. outputs.OfType<CoreOutput.SaveRecordRequest>().Select(p => p.Record)
            .Where(r => r.Kind == kind && r.Author == TestRecords.Alice.Id)];

    /// <summary>
    /// Otherwise a slice on a slow disk would be fetched again before it is reported, and the existing copy forgotten.
    /// </summary>
    [Fact]
    public void Fetch_WaitsForTheStartupLoad()
    {
        ConnectHolders(2);
        _bench.Handle(new CoreInput.CapacityChanged(1L << 40, 1L << 40, 1L << 40));
        Assert.Empty(Advance(5 * _timings.StartupQuietMs).OfType<CoreOutput.StartFetchRequest>());
        _bench.Handle(new CoreInput.StartupLoadCompleted());
        var fetched = Advance(4 * _timings.StartupQuietMs).OfType<CoreOutput.StartFetchRequest>();
        Assert.Equal([0, 1, 2, 3], fetched.Select(fetch => fetch.Slice).Distinct().Order());
    }

    [Fact]
    public void Drain_OthersProveTheirCopies_PublishesTheHoldingBeforeMovingData()
    {
        Start(2, 3);
        Demand();
        var outputs = Advance(_timings.ReleaseStepMs + _timings.PlanMs + _timings.ReleaseWaitMs + 500);
        Assert.Equal(4, GetOwnPersisted(outputs, RecordKind.ReleaseIntent).Count);
        Assert.Equal(8, outputs.OfType<CoreOutput.PossessionChallengeRequest>().Count());
        Assert.Equal(
            8, outputs.OfType<CoreOutput.PossessionChallengeRequest>().Select(a => a.Nonce).Distinct().Count());

        var after = Answer(outputs, StorageChallengeOutcome.Proven);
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
        Assert.Empty(_bench.Core.Held);
        Assert.Equal(4, _bench.Core.Trashed[Model].Count);
        Assert.Empty(_bench.Core.Releases);
    }

    [Fact]
    public void Drain_NobodyProves_WithdrawsAndKeepsEverything()
    {
        Start(2, 3);
        Demand();
        var outputs = Advance(_timings.ReleaseStepMs + _timings.PlanMs + _timings.ReleaseWaitMs + 500);
        var after = Answer(outputs, StorageChallengeOutcome.Failed);
        Assert.Empty(after.OfType<CoreOutput.TrashSliceRequest>());
        Assert.Equal(4, GetOwnPersisted(after, RecordKind.ReleaseIntent)
            .Count(r => RecordBodyCodec.ReadReleaseIntent(r).Cancelled));
        Assert.All(_bench.Core.Releases, r => Assert.Equal(ReplicaDeletionPhase.BackingOff, r.Phase));
        Assert.Equal(4, _bench.Core.Held[Model].Count);
    }

    [Fact]
    public void Drain_ProofWithWrongNonce_IsIgnored()
    {
        Start(2, 3);
        Demand();
        var outputs = Advance(_timings.ReleaseStepMs + _timings.PlanMs + _timings.ReleaseWaitMs + 500);
        foreach (var request in outputs.OfType<CoreOutput.PossessionChallengeRequest>())
            Assert.Empty(_bench.Handle(new CoreInput.PossessionChallengeEnded(
                request.Holder, request.Model, request.Slice, new Nonce(request.Nonce.Value + 1),
                StorageChallengeOutcome.Proven, 0)));
        Assert.Equal(4, _bench.Core.Held[Model].Count);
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
        Assert.All(_bench.Core.Releases, r => Assert.Equal("waiting for copies elsewhere: 1 of 2 seen", r.StatusText));
    }

    [Fact]
    public void FreeSpaceRequest_ForFewBytes_SelectsAMinimalStableSetOfSlices()
    {
        Start(2);
        Demand(bytes: _entry.GetSliceBytes(0) + 1);
        Advance(1_500);
        var chosen = _bench.Core.Releases.Select(r => r.Slice).ToList();
        Assert.Equal(2, chosen.Count);
        Advance(3_000);
        Assert.Equal(chosen, _bench.Core.Releases.Select(r => r.Slice));
        _bench.Handle(new CoreInput.FreeUpSpaceRequestsChanged([]));
        Advance(1_500);
        Assert.Empty(_bench.Core.Releases);
    }

    [Fact]
    public void Deadline_Passed_ReleasesUnprovenAndReportsCopiesLeft()
    {
        Start(2);
        Demand(deadlineUnixMs: _bench.Now.UnixMs + 4_000);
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
        Demand(deadlineUnixMs: _bench.Now.UnixMs + 3_600_000);
        Advance(1_500);
        _bench.SetClock(_bench.Now.UnixMs + 10 * 3_600_000);
        Assert.Empty(Advance(2_000).OfType<CoreOutput.TrashSliceRequest>());
        Assert.NotNull(_bench.Core.ClockSuspectReason);
    }

    [Fact]
    public void Restart_CancelsIntentsFromAnEarlierRun()
    {
        var intent = RecordEnvelopeCodec.Write(
            TestRecords.Alice, TestRecords.Network, RecordKind.ReleaseIntent,
            RecordBodyCodec.CreateSliceSubject(Model, 2),
            new V1.ReleaseIntent { TicketMs = 5 }, 1, _bench.Now.UnixMs, 20_000);
        _bench.Handle(new CoreInput.RecordsRestored([intent.Bytes]));
        Start(2, 3);
        Assert.DoesNotContain(_bench.Core.Records, r =>
            r.Kind == RecordKind.ReleaseIntent && !RecordBodyCodec.ReadReleaseIntent(r).Cancelled);
    }

    [Fact]
    public void FilesServedInPlace_AreNeverReleased()
    {
        Start(2, 3);
        _bench.Handle(new CoreInput.HeldSlicesReported(Model, SliceSet.All(4), InPlace: true));
        Demand(deadlineUnixMs: _bench.Now.UnixMs);
        Assert.Empty(Advance(8_000).OfType<CoreOutput.TrashSliceRequest>());
    }

    [Fact]
    public void Trim_LastingSurplus_AnnouncesButKeepsDataWithoutProofs()
    {
        Start(2, 3, 4, 5);
        var outputs = Advance(_timings.EntrySettleMs + _timings.SurplusMs + 8_000);
        var intents = GetOwnPersisted(outputs, RecordKind.ReleaseIntent)
            .Where(r => !RecordBodyCodec.ReadReleaseIntent(r).Cancelled);
        Assert.Equal([0, 1, 2, 3], intents.Select(RecordBodyCodec.GetSlice).Distinct().Order());
        Assert.Empty(outputs.OfType<CoreOutput.TrashSliceRequest>());
        // The other holders give no proofs, so the node keeps everything.
        Assert.Equal(4, _bench.Core.Held[Model].Count);
    }

    [Fact]
    public void Trim_IsSuspended_WhileTheOriginIsGone()
    {
        Start(2, 3, 4, 5, 6, 7);
        _bench.Handle(
            new CoreInput.DownloadOriginChecked(Model, new UpstreamCheckResult(DownloadOriginState.Gone, "", 1, 1)));
        Assert.Empty(
            GetOwnPersisted(Advance(_timings.EntrySettleMs + _timings.SurplusMs + 8_000), RecordKind.ReleaseIntent));
        Assert.Empty(_bench.Core.Releases);

        _bench.Handle(
            new CoreInput.DownloadOriginChecked(Model, new UpstreamCheckResult(DownloadOriginState.There, "", 2, 2)));
        Advance(_timings.SurplusMs + 2_000);
        Assert.Equal(4, _bench.Core.Releases.Length);
    }

    [Fact]
    public void Trim_AfterTheTargetIsLowered_WaitsAgain()
    {
        Start(2, 3, 4, 5);
        Advance(_timings.SurplusMs + 2_000);
        Assert.Equal(4, _bench.Core.Releases.Length);

        var lowered = _bench.Core.Charter!.Policy with { Copies = 1 };
        _bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Charter(TestRecords.Founder, seq: 2, lowered)));
        Advance(_timings.SurplusMs - 1_000);
        Assert.Empty(_bench.Core.Releases);
        Advance(4_000);
        Assert.Equal(4, _bench.Core.Releases.Length);
    }

    [Fact]
    public void Trim_AtTheMargin_ReleasesNothing()
    {
        Start(2, 3, 4);
        Advance(_timings.EntrySettleMs + _timings.SurplusMs + 8_000);
        Assert.Empty(_bench.Core.Releases);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Shrink_SparesAPinnedModel_UnlessADeadlineWouldDeleteAnOnlyCopy(bool hasDeadline)
    {
        var unique = PublishOtherModel().ModelId;
        _bench.Handle(new CoreInput.HeldSlicesReported(unique, SliceSet.All(4), InPlace: false));
        _bench.Handle(new CoreInput.PinsChanged([Model]));
        Start(2, 3);

        _bench.Handle(new CoreInput.FreeUpSpaceRequestsChanged([new FreeUpSpaceRequest(
            "/donation", SliceDeletionReason.Shrink, _entry.Bytes, hasDeadline ? _bench.Now.UnixMs + 60_000 : null,
            new[] { Model, unique }.ToImmutableSortedDictionary(model => model, _ => SliceSet.All(4)))]));
        Advance(2 * _timings.PlanMs);

        Assert.Equal(Enumerable.Repeat(hasDeadline ? Model : unique, 4), _bench.Core.Releases.Select(r => r.Model));
    }

    private CatalogueEntry PublishOtherModel()
    {
        var other = TestRecords.EntryValue("org/new") with { ModelId = Hash256.Compute("new"u8) };
        _bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.CreateSigned(
            TestRecords.Founder, RecordKind.Entry, other.ModelId.ToArray(), RecordBodyCodec.MapEntry(other),
            _timings.LeaseTtlMs)));
        return other;
    }
}
