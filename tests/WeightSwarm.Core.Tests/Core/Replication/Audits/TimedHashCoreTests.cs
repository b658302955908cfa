using Google.Protobuf;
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
/// Tests timed challenges in a complete core with drill timings. The test acts as the other holder (peer 2) and the
/// driver.
/// </summary>
public sealed class TimedHashCoreTests
{
    private const int Peer = 2;
    private static readonly TimingProfile _timings = TimingProfile.Drill;

    private readonly CoreRig _bench = new();
    private readonly SessionId _session;

    private readonly CatalogueEntry _entry = TestRecords.EntryValue("org/model") with
    {
        Pieces = 256,
        PiecesPerSlice = 64,
        Bytes = 256 << 20,
        SliceLeaves = [4096, 4096, 4096, 4096],
    };

    private ulong _seq;

    public TimedHashCoreTests()
    {
        _bench.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo(
            [(new System.Net.IPAddress([10, 0, 1, 1]), 7000, 7001)], "", "", false, "1", 1)));
        _bench.Handle(
            new CoreInput.RecordPublishRequested(TestRecords.CreateSigned(TestRecords.Founder, RecordKind.Entry,
                _entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(_entry), 400L * 86_400_000)));
        _session = _bench.OpenLink(Peer);
        _bench.Handle(new CoreInput.HeldSlicesReported(_entry.ModelId, SliceSet.Create([0, 1]), true));
    }

    private ReplicaKey Copy(int slice) => new(new SimKey(7, Peer).Id, _entry.ModelId, slice);

    private void PushRecord(RecordKind kind, byte[] subject, IMessage body) =>
        _bench.Frame(_session, CoreRig.Push(RecordEnvelopeCodec.Write(
            new SimKey(7, Peer), TestRecords.Network, kind, subject, body,
            _seq = Math.Max(_seq + 1, (ulong)_bench.Now.UnixMs), _bench.Now.UnixMs, 30_000)));

    /// <summary>
    /// Advances time while the peer stays online and holds slice 0. Challenges end with the given outcomes.
    /// </summary>
    private List<CoreOutput> Advance(long ms, TimedAuditOutcome timed, StorageChallengeOutcome audit)
    {
        List<CoreOutput> all = [];
        for (var passed = 0L; passed < ms; passed += 100)
        {
            if (passed % 5_000 == 0)
            {
                PushRecord(RecordKind.Node, [], new V1.Node { FreeBytes = 1, StartedMs = 1 });
                PushRecord(RecordKind.Holding, _entry.ModelId.ToArray(), new V1.Holding
                {
                    Verified = ByteString.CopyFrom(SliceSet.Create([0]).ToBitmap()),
                });
            }
            var outputs = _bench.Ticks(100);
            all.AddRange(outputs);
            foreach (var ping in outputs.OfType<CoreOutput.SendFrameRequest>().Where(s => s.Frame.Ping is not null))
                _bench.Frame(ping.Session, new V1.Frame
                {
                    Pong = new V1.Pong { Nonce = ping.Frame.Ping.Nonce, UnixMs = (ulong)_bench.Now.UnixMs },
                });
            foreach (var request in outputs.OfType<CoreOutput.TimedAuditRequest>())
                all.AddRange(_bench.Handle(new CoreInput.TimedAuditEnded(request.Copy, request.Nonce, timed)));
            foreach (var request in outputs.OfType<CoreOutput.AuditChallengeRequest>())
                all.AddRange(
                    _bench.Handle(new CoreInput.AuditEnded(request.Copy, request.Nonce, audit, "other bytes")));
        }
        return all;
    }

    [Theory]
    [InlineData(TimedAuditOutcome.InTime)]
    [InlineData(TimedAuditOutcome.Slow)]
    [InlineData(TimedAuditOutcome.NotHeld)]
    [InlineData(TimedAuditOutcome.Unknown)]
    public void TimedChallenge_WithoutAMismatch_TriggersNoFullAudit(TimedAuditOutcome outcome)
    {
        var outputs = Advance(
            2 * _timings.TimedChallengeMs + _timings.StartupQuietMs, outcome, StorageChallengeOutcome.Proven);
        var requests = outputs.OfType<CoreOutput.TimedAuditRequest>().ToList();
        var perPeriod = outcome == TimedAuditOutcome.Slow ? 2 : 1;
        Assert.InRange(requests.Count, perPeriod, 2 * perPeriod);
        Assert.All(requests, request => Assert.Equal(Copy(0), request.Copy));
        Assert.DoesNotContain(
            outputs.OfType<CoreOutput.AuditChallengeRequest>(),
            request => request.Leaves == ChallengeLeafSelector.MaxLeaves);
        Assert.Empty(_bench.Core.Audits.Failed);
    }

    [Fact]
    public void TimedChallenge_WithWrongHash_IsResolvedByAnAudit()
    {
        var outputs = Advance(
            2 * _timings.TimedChallengeMs + _timings.StartupQuietMs, TimedAuditOutcome.Different,
            StorageChallengeOutcome.Proven);
        Assert.NotEmpty(outputs.OfType<CoreOutput.TimedAuditRequest>());
        Assert.InRange(
            outputs.OfType<CoreOutput.AuditChallengeRequest>()
                .Count(request => request.Leaves == ChallengeLeafSelector.MaxLeaves), 2, 4);
        Assert.Empty(_bench.Core.Audits.Failed);
        Assert.True(_bench.Core.TimedHashes.Get(Copy(0)).Different > 0);
    }
}
