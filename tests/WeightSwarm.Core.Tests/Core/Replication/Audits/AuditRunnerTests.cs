using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.Audits;

/// <summary>
/// Tests audits in a complete core with drill timings. The test acts as the holder (peer 2) and the driver. With only
/// two nodes, this node is the first auditor of every copy on the peer.
/// </summary>
public sealed class AuditRunnerTests
{
    private const int Peer = 2;
    private static readonly TimingProfile _timings = TimingProfile.Drill;

    private readonly CoreRig _bench = new();
    private readonly CatalogueEntry _entry = TestRecords.EntryValue("org/model");
    private readonly SessionId _session;
    private long _started = 1;
    private ulong _seq;
    private int[] _heldSlices = [];

    public AuditRunnerTests()
    {
        _bench.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo(
            [(new System.Net.IPAddress([10, 0, 1, 1]), 7000, 7001)], "", "", false, "1", 1)));
        _bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Entry(TestRecords.Founder, "org/model")));
        _session = _bench.OpenLink(Peer);
        PushNodeRecord();
        Advance(_timings.StartupQuietMs + 2 * _timings.PlanMs);
    }

    private static NodeId Holder => new SimKey(7, Peer).Id;

    private ReplicaKey Copy(int slice) => new(Holder, _entry.ModelId, slice);

    private void PushRecord(RecordKind kind, byte[] subject, IMessage body) =>
        _bench.Frame(_session, CoreRig.Push(RecordEnvelopeCodec.Write(
            new SimKey(7, Peer), TestRecords.Network, kind, subject, body,
            _seq = Math.Max(_seq + 1, (ulong)_bench.Now.UnixMs), _bench.Now.UnixMs, 30_000)));

    private void PushNodeRecord() => PushRecord(RecordKind.Node, [], new V1.Node
    {
        FreeBytes = 1,
        StartedMs = (ulong)_started,
        Endpoints = { new V1.Endpoint { Ip = ByteString.CopyFrom(10, 0, Peer, 1), GossipPort = 7000 } },
    });

    private void PushHolding(params int[] slices) =>
        PushRecord(RecordKind.Holding, _entry.ModelId.ToArray(), new V1.Holding
        {
            Verified = ByteString.CopyFrom(SliceSet.Create(_heldSlices = slices).ToBitmap()),
        });

    private void Renew()
    {
        PushNodeRecord();
        if (_heldSlices.Length > 0) PushHolding(_heldSlices);
    }

    /// <summary>
    /// Advances time while the peer answers pings, renews its lease and answers challenges as specified.
    /// </summary>
    private List<CoreOutput> Advance(
        long ms, Func<CoreOutput.AuditChallengeRequest, StorageChallengeOutcome?>? answer = null)
    {
        List<CoreOutput> all = [];
        for (var passed = 0L; passed < ms; passed += 100)
        {
            if (passed % 5_000 == 0) Renew();
            var outputs = _bench.Ticks(100);
            all.AddRange(outputs);
            foreach (var ping in outputs.OfType<CoreOutput.SendFrameRequest>().Where(s => s.Frame.Ping is not null))
                _bench.Frame(ping.Session, new V1.Frame
                {
                    Pong = new V1.Pong { Nonce = ping.Frame.Ping.Nonce, UnixMs = (ulong)_bench.Now.UnixMs },
                });
            foreach (var request in outputs.OfType<CoreOutput.AuditChallengeRequest>())
                if (answer?.Invoke(request) is { } outcome)
                    all.AddRange(
                        _bench.Handle(new CoreInput.AuditEnded(request.Copy, request.Nonce, outcome, "other bytes")));
        }
        return all;
    }

    private static List<CoreOutput.AuditChallengeRequest> GetRequests(IEnumerable<CoreOutput> outputs) =>
        [.. outputs.OfType<CoreOutput.AuditChallengeRequest>()];

    [Fact]
    public void FirstHolding_IsAuditedAtOnceAndWithManyLeaves_ThenOncePerPeriodWithOne()
    {
        PushHolding(0);
        var first = GetRequests(Advance(2 * _timings.PlanMs, _ => StorageChallengeOutcome.Proven));
        Assert.Equal([(Copy(0), 1), (Copy(0), ChallengeLeafSelector.MaxLeaves)], first.Select(a => (a.Copy, a.Leaves)));
        var later = GetRequests(Advance(6 * _timings.AuditMs, _ => StorageChallengeOutcome.Proven));
        Assert.All(later, a => Assert.Equal((Copy(0), 1), (a.Copy, a.Leaves)));
        Assert.InRange(later.Count, 5, 7);
        Assert.Equal(later.Count, later.Select(a => a.Nonce).Distinct().Count());
    }

    [Fact]
    public void ChallengeTimeout_GrowsWithItsSize()
    {
        PushHolding(0);
        var requests = GetRequests(Advance(2 * _timings.PlanMs, _ => StorageChallengeOutcome.Proven));
        // One leaf of 17,200 bytes at 50 kB/s, and then eight.
        Assert.Equal([344, 2_752], requests.Select(request => request.TimeoutMs - _timings.AuditTimeoutMs));
    }

    [Fact]
    public void FailedAudit_ExcludesTheCopy_AndAuditsTheHoldersOtherCopies()
    {
        PushHolding(0, 1, 2);
        Advance(2 * _timings.PlanMs, _ => StorageChallengeOutcome.Proven);
        var outputs = Advance(
            _timings.AuditMs, a => a.Copy.Slice == 1 ? StorageChallengeOutcome.Failed : StorageChallengeOutcome.Proven);
        Assert.Equal([Copy(1)], _bench.Core.Audits.Failed.Keys);
        Assert.True(_bench.Core.View!.FailedAudits.ContainsKey(Copy(1)));
        var bursts = GetRequests(outputs).Where(a => a.Leaves == ChallengeLeafSelector.MaxLeaves).ToList();
        Assert.Equal(2, bursts.Count(a => a.Copy == Copy(0)));
        Assert.Equal(2, bursts.Count(a => a.Copy == Copy(2)));
        Assert.Contains(
            outputs, o => o is CoreOutput.SaveAuditHistoryRequest { Audits.HasCredit: false } k && k.Copy == Copy(1));
    }

    [Fact]
    public void FailedCopy_CountsAgain_AfterProvingOneLeafThenSixteen()
    {
        PushHolding(0);
        Advance(2 * _timings.PlanMs, _ => StorageChallengeOutcome.Failed);
        Assert.Single(_bench.Core.Audits.Failed);
        var retried = GetRequests(Advance(3 * _timings.AuditMs, _ => StorageChallengeOutcome.Proven));
        Assert.Equal([1, 8, 8], retried.Take(3).Select(a => a.Leaves));
        Assert.Empty(_bench.Core.Audits.Failed);
        Assert.Empty(_bench.Core.View!.FailedAudits);
    }

    [Fact]
    public void CopyThatKeepsFailing_IsRetriedWithBackoff()
    {
        PushHolding(0);
        var tries = GetRequests(Advance(32 * _timings.AuditMs, _ => StorageChallengeOutcome.Failed));
        // Immediately, then after slightly more than 1, 2, 4, 8 and 16 periods.
        Assert.InRange(tries.Count, 5, 6);
        Assert.All(tries.Skip(1), a => Assert.Equal(1, a.Leaves));
    }

    [Theory]
    [InlineData(StorageChallengeOutcome.Offline)]
    [InlineData(StorageChallengeOutcome.Unknown)]
    public void UnansweredAudit_IsRetriedAFewTimes_AndDoesNotFail(StorageChallengeOutcome outcome)
    {
        PushHolding(0);
        var requests = GetRequests(Advance(4 * _timings.AuditMs, _ => outcome));
        Assert.InRange(requests.Count, 6, 5 * 3);
        Assert.Empty(_bench.Core.Audits.Failed);
    }

    [Fact]
    public void DenyingAnAdvertisedSlice_FailsOnlyTheSecondTime()
    {
        PushHolding(0);
        Advance(_timings.AuditConfirmMs / 2, _ => StorageChallengeOutcome.NotHeld);
        Assert.Empty(_bench.Core.Audits.Failed);
        Advance(2 * _timings.AuditConfirmMs, _ => StorageChallengeOutcome.NotHeld);
        Assert.Single(_bench.Core.Audits.Failed);
    }

    [Fact]
    public void DenyingAWithdrawnSlice_DoesNotFail()
    {
        PushHolding(0);
        Advance(_timings.AuditConfirmMs / 2, _ => StorageChallengeOutcome.NotHeld);
        PushHolding(1);
        Advance(
            3 * _timings.AuditConfirmMs, a => a.Copy.Slice == 0
                ? StorageChallengeOutcome.NotHeld : StorageChallengeOutcome.Proven);
        Assert.Empty(_bench.Core.Audits.Failed);
    }

    [Fact]
    public void HolderRestart_TriggersARateLimitedFourLeafAudit()
    {
        PushHolding(0);
        Advance(2 * _timings.PlanMs, _ => StorageChallengeOutcome.Proven);
        _started = 2;
        var first = GetRequests(Advance(2 * _timings.AuditMs, _ => StorageChallengeOutcome.Proven));
        Assert.Single(first, a => a.Leaves == 4);
        _started = 3;
        var second = GetRequests(Advance(2 * _timings.AuditMs, _ => StorageChallengeOutcome.Proven));
        Assert.DoesNotContain(second, a => a.Leaves == 4);
    }

    [Fact]
    public void Report_FollowsTheFirstPass_ThenAtMostFourPerPeriod()
    {
        PushHolding(0, 1, 2, 3);
        Assert.Single(Reports(Advance(2 * _timings.PlanMs, _ => StorageChallengeOutcome.Proven)));
        Assert.InRange(Reports(Advance(4 * _timings.AuditMs, _ => StorageChallengeOutcome.Proven)).Count, 4, 16);

        static List<WeightSwarm.Core.Protocol.Records.Record> Reports(IEnumerable<CoreOutput> outputs) =>
            [.. outputs.OfType<CoreOutput.SaveRecordRequest>().Select(p => p.Record).Where(
                r => r.Kind == RecordKind.AuditReport && r.Subject.IsEmpty && r.Author == TestRecords.Alice.Id)];
    }

    [Fact]
    public void AuditsRestored_KeepsAFailedCopyFailed()
    {
        PushHolding(0);
        _bench.Handle(new CoreInput.SavedAuditResultsLoaded([KeyValuePair.Create(
            Copy(0), ReplicaAuditHistory.None with { FailedMs = _bench.Now.UnixMs, Fails = 1 })]));
        Assert.True(_bench.Core.View!.FailedAudits.ContainsKey(Copy(0)));
    }

    [Fact]
    public void Results_DatedInTheFuture_DoNotSuppressAudits()
    {
        PushHolding(0, 1);
        Advance(2 * _timings.AuditMs, _ => StorageChallengeOutcome.Proven);
        var future = _bench.Now.UnixMs + 365 * TestRecords.Day;
        _bench.Handle(new CoreInput.SavedAuditResultsLoaded([
            KeyValuePair.Create(Copy(0), ReplicaAuditHistory.None with { PassedMs = future }),
            KeyValuePair.Create(Copy(1), ReplicaAuditHistory.None with { FailedMs = future, Fails = 1 })]));

        Advance(4 * _timings.AuditMs, _ => StorageChallengeOutcome.Proven);

        Assert.True(_bench.Core.Audits.Get(Copy(0)).Passes >= 2);
        Assert.Empty(_bench.Core.Audits.Failed);
    }

    [Fact]
    public void Report_AfterTheClockIsSetBack_OmitsPassesFromTheFuture()
    {
        _bench.Handle(new CoreInput.SavedAuditResultsLoaded([KeyValuePair.Create(
            Copy(1), ReplicaAuditHistory.None with { PassedMs = _bench.Now.UnixMs + 365 * TestRecords.Day })]));
        PushHolding(0);

        var report =
            Advance(2 * _timings.PlanMs, _ => StorageChallengeOutcome.Proven).OfType<CoreOutput.SaveRecordRequest>()
            .Last(output => output.Record.Kind == RecordKind.AuditReport).Record;

        Assert.NotEqual(0, AuditReportCodec.GetPassedMs(report, Copy(0), _timings));
        Assert.Equal(0, AuditReportCodec.GetPassedMs(report, Copy(1), _timings));
    }

    [Fact]
    public void Restart_WithAnEarlierClock_IsNoticed()
    {
        PushHolding(0);
        Advance(2 * _timings.PlanMs, _ => StorageChallengeOutcome.Proven);
        _started = 0;
        Assert.Single(
            GetRequests(Advance(2 * _timings.AuditMs, _ => StorageChallengeOutcome.Proven)),
            request => request.Leaves == 4);
    }

    [Fact]
    public void AuditEnded_WithWrongNonce_IsIgnored()
    {
        PushHolding(0);
        var request = GetRequests(Advance(2 * _timings.PlanMs))[0];
        _bench.Handle(new CoreInput.AuditEnded(request.Copy, new Nonce(5), StorageChallengeOutcome.Failed, "x"));
        Assert.Empty(_bench.Core.Audits.Failed);
        _bench.Handle(new CoreInput.AuditEnded(request.Copy, request.Nonce, StorageChallengeOutcome.Failed, "x"));
        Assert.Single(_bench.Core.Audits.Failed);
    }

    [Fact]
    public void RoutineAudit_OtherAuditorReportsNoPass_IsNotSkipped()
    {
        PushHolding(0);
        Advance(2 * _timings.PlanMs, _ => StorageChallengeOutcome.Proven);
        var (auditor, nowMs) = (new SimKey(7, 3), _bench.Now.UnixMs);
        var report = AuditReportCodec.Write(new Dictionary<ReplicaKey, ReplicaAuditHistory>(), nowMs, _timings);
        _bench.Frame(_bench.OpenLink(3), CoreRig.Push(
            _bench.NodeRecord(3, 1, CoreRig.GetPeerAddress(3)),
            TestRecords.CreateSigned(auditor, RecordKind.AuditReport, [], report, 2 * _timings.AuditMs, 1, nowMs)));

        Assert.NotEmpty(GetRequests(Advance(2 * _timings.AuditMs - 100, _ => StorageChallengeOutcome.Proven)));
    }
}
