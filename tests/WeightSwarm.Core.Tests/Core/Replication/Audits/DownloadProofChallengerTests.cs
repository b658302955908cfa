using Google.Protobuf;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Simulation.World;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;

namespace WeightSwarm.Tests.Core.Replication.Audits;

/// <summary>
/// Alice claims slices, and this node challenges her to prove her reported progress. Uses real timings and the claim
/// timeout for a last copy (five minutes).
/// </summary>
public sealed class DownloadProofChallengerTests
{
    private const long Minute = 60_000;

    private static readonly Hash256 _model = Hash256.Compute("model"u8);
    private static readonly TimingProfile _timings = TimingProfile.Real;
    private static readonly long _ttl = _timings.LastCopy.ClaimTtlMs;

    private readonly SwarmViewBuilder _views = new(Founder.Id);
    private readonly CoreOutbox _outbox = new();
    private readonly DownloadProofChallenger _state;
    private Instant _now = Now;
    private ulong _seq;

    public DownloadProofChallengerTests()
    {
        _state = new DownloadProofChallenger(_outbox, _views, new byte[32]);
        _views.OnAccepted(Charter(Founder, ReplicationPolicy.Default, Curator(Alice, "")), _now);
        var entry = EntryValue("org/model") with { ModelId = _model };
        _views.OnAccepted(
            CreateSigned(Alice, RecordKind.Entry, _model.ToArray(), RecordBodyCodec.MapEntry(entry), 400 * Day, 1),
            _now);
        foreach (var key in (SimKey[])[Alice, Bob])
            _views.OnAccepted(CreateSigned(key, RecordKind.Node, [], new V1.Node(), 400 * Day, 1), _now);
    }

    [Fact]
    public void Update_AfterHalfTheTimeout_ChallengesNewParts()
    {
        Claim(0, 0);
        Advance(Minute);
        Claim(0, 3, 0b111);
        Advance(2 * Minute);
        MarkSuspect(0);
        var request = Assert.Single(DrainRequests());
        Assert.Equal((Copy(0), SliceProgressMap.FromBitmap([0b111])), (request.Claim, request.Parts));
        Assert.Equal(_timings.AuditTimeoutMs + 348, request.TimeoutMs);
        // No further challenge is sent while one is open.
        Claim(0, 9, 0b1111);
        Assert.Empty(DrainRequests());
        EndChallenge(request, StorageChallengeOutcome.Proven);
        Assert.Empty(DrainRequests());
        Advance(_ttl / 4 - 1);
        Assert.Empty(DrainRequests());
        Advance(1);
        Assert.Equal(SliceProgressMap.FromBitmap([0b1000]), Assert.Single(DrainRequests()).Parts);
        Assert.Equal((2, 1), _state.Count);
    }

    [Fact]
    public void ProvenProgress_CountsFromWhenItWasReported()
    {
        Claim(0, 0);
        Advance(3 * Minute);
        Claim(0, 3, 0b111);
        var reportedMs = _now.MonotonicMs;
        MarkSuspect(0);
        Assert.Equal(_now.MonotonicMs - _ttl / 2, GetClaim(0).ProgressAtMs);
        var request = Assert.Single(DrainRequests());
        Advance(1_000);
        Claim(0, 9, 0b1111);
        EndChallenge(request, StorageChallengeOutcome.Proven);
        Assert.Equal(
            (reportedMs, true, false), (GetClaim(0).ProgressAtMs, GetClaim(0).IsSuspect, GetClaim(0).IsDisproved));
    }

    [Theory]
    [InlineData(StorageChallengeOutcome.Offline)]
    [InlineData(StorageChallengeOutcome.Unknown)]
    public void UnprovenProgress_DoesNotCount_AndIsChallengedWithBackoff(StorageChallengeOutcome outcome)
    {
        Claim(0, 0);
        Advance(_ttl / 2);
        MarkSuspect(0);
        var startMs = _now.MonotonicMs - _ttl / 2;
        var requestCount = 0;
        for (var second = 0; second < 3_600; second++)
        {
            if (second % 60 == 0) Claim(0, 1 + second / 60, [.. Enumerable.Repeat((byte)255, 1 + second / 60)]);
            foreach (var request in DrainRequests())
            {
                requestCount++;
                EndChallenge(request, outcome);
            }
            Advance(1_000);
        }
        Assert.Equal((startMs, false), (GetClaim(0).ProgressAtMs, GetClaim(0).IsDisproved));
        // Immediately, then after 1, 3, 7, 15 and 31 minutes.
        Assert.Equal(6, requestCount);
        // The first successful proof makes the progress count.
        Advance(4 * Minute);
        EndChallenge(Assert.Single(DrainRequests()), StorageChallengeOutcome.Proven);
        Assert.True(GetClaim(0).ProgressAtMs > startMs + 3_000_000);
    }

    [Fact]
    public void Progress_WithoutNewParts_IsNeitherChallengedNorCounted()
    {
        Claim(0, 0);
        Advance(_ttl / 2);
        MarkSuspect(0);
        var startMs = GetClaim(0).ProgressAtMs;
        for (var percent = 1; percent < 30; percent++)
        {
            // Progress as reported by a version that sends no part map.
            Claim(0, percent);
            Advance(Minute);
            Assert.Empty(DrainRequests());
        }
        Assert.Equal(startMs, GetClaim(0).ProgressAtMs);
    }

    [Fact]
    public void Claim_WithFailedProof_IsDisproved()
    {
        var request = StartChallenge(0);
        EndChallenge(request, StorageChallengeOutcome.Failed);
        Assert.True(GetClaim(0).IsDisproved);
        Claim(0, 50, 255, 255, 255);
        Advance(_ttl);
        Assert.Empty(DrainRequests());
        Assert.True(GetClaim(0).IsDisproved);
    }

    [Fact]
    public void Claim_IsDisproved_OnlyByTheSecondDenial()
    {
        EndChallenge(StartChallenge(0), StorageChallengeOutcome.NotHeld);
        Assert.False(GetClaim(0).IsDisproved);
        Advance(Minute - 1);
        Assert.Empty(DrainRequests());
        Advance(1);
        EndChallenge(Assert.Single(DrainRequests()), StorageChallengeOutcome.NotHeld);
        Assert.True(GetClaim(0).IsDisproved);
    }

    [Fact]
    public void Claim_CancelledDuringAChallenge_IsNotDisproved()
    {
        var request = StartChallenge(0);
        PublishClaim(0, new V1.Claim { Cancelled = true });
        EndChallenge(request, StorageChallengeOutcome.Failed);
        Claim(0, 50, 255);
        Assert.False(GetClaim(0).IsDisproved);
    }

    [Fact]
    public void ChallengeEnded_WithWrongNonce_IsIgnored()
    {
        var request = StartChallenge(0);
        _state.OnChallengeEnded(
            new CoreInput.DownloadProofChallengeEnded(request.Claim, new Nonce(1), StorageChallengeOutcome.Failed),
            _timings, _now);
        Assert.False(GetClaim(0).IsDisproved);
    }

    [Fact]
    public void Update_SendsOneChallenge_ThenFourConcurrentlyIfAnswered()
    {
        int[] slices = [.. Enumerable.Range(0, 8)];
        foreach (var slice in slices) Claim(slice, 0);
        Advance(_ttl / 2);
        foreach (var slice in slices) Claim(slice, 5, 1);
        MarkSuspect(slices);
        var first = Assert.Single(DrainRequests());
        EndChallenge(first, StorageChallengeOutcome.Proven);
        var four = DrainRequests();
        Assert.Equal(4, four.Count);
        foreach (var request in four) EndChallenge(request, StorageChallengeOutcome.Proven);
        var rest = DrainRequests();
        Assert.Equal(3, rest.Count);
        EndChallenge(rest[0], StorageChallengeOutcome.Offline);
        Assert.Empty(DrainRequests());
        Assert.Equal(8, four.Concat(rest).Append(first).Select(request => request.Nonce).Distinct().Count());
        Assert.Equal(8, four.Concat(rest).Append(first).Select(request => request.Claim).Distinct().Count());
    }

    [Fact]
    public void Update_AfterAMissingAnswer_StillSendsOneChallengeAtATime()
    {
        for (var slice = 0; slice < 4; slice++) Claim(slice, 0);
        Advance(_ttl / 2);
        for (var slice = 0; slice < 4; slice++) Claim(slice, 5, 1);
        MarkSuspect(0, 1, 2, 3);

        EndChallenge(Assert.Single(DrainRequests()), StorageChallengeOutcome.Offline);

        Assert.Single(DrainRequests());
    }

    [Fact]
    public void Update_RepeatedChallenge_HasANewNonce()
    {
        var first = StartChallenge(0);
        EndChallenge(first, StorageChallengeOutcome.Offline);
        Advance(Minute);

        Assert.NotEqual(first.Nonce, Assert.Single(DrainRequests()).Nonce);
    }

    [Fact]
    public void Update_ManyClaimantsAreDue_ChallengesSixteen()
    {
        var keys = Enumerable.Range(10, 20).Select(number => new SimKey(7, number)).ToList();
        foreach (var key in keys) _views.OnAccepted(CreateSigned(key, RecordKind.Node, [], new V1.Node()), _now);
        foreach (var key in keys) PublishClaim(0, new V1.Claim(), key);
        Advance(_ttl / 2);
        foreach (var key in keys)
            PublishClaim(0, new V1.Claim { ProgressPercent = 5, Parts = ByteString.CopyFrom(1) }, key);

        _state.SetClaimsToCheck([.. keys.Select(key => new PeerDownloadToVerify(new(key.Id, _model, 0), _ttl))], _now);

        Assert.Equal(16, DrainRequests().Count);
    }

    [Fact]
    public void NextDueMs_IsTheTimeOfTheNextChallenge()
    {
        Claim(0, 0);
        Advance(_ttl / 2);
        MarkSuspect(0);
        Assert.Equal(long.MaxValue, _state.NextDueMs);
        Claim(0, 5, 1);
        Assert.True(_state.NextDueMs <= _now.MonotonicMs);
        var request = Assert.Single(DrainRequests());
        Assert.Equal(long.MaxValue, _state.NextDueMs);
        EndChallenge(request, StorageChallengeOutcome.Offline);
        Assert.Equal(_now.MonotonicMs + _timings.PlanMs, _state.NextDueMs);
    }

    [Theory]
    [InlineData(StorageChallengeOutcome.Failed, true)]
    [InlineData(StorageChallengeOutcome.Offline, false)]
    [InlineData(StorageChallengeOutcome.Proven, false)]
    public void Claimant_WithFailedProofs_BreaksClaims_WhenOthersFinishThem(
        StorageChallengeOutcome outcome, bool breaks)
    {
        for (var slice = 0; slice < 3; slice++) Claim(slice, 0);
        Advance(_ttl / 2);
        for (var slice = 0; slice < 3; slice++) Claim(slice, 5, 1);
        MarkSuspect(0, 1, 2);
        for (var requests = DrainRequests(); requests.Count > 0; requests = DrainRequests())
            foreach (var request in requests)
                EndChallenge(request, outcome);
        Hold(Bob, 3);
        Assert.Equal(breaks, View().Nodes[Alice.Id].BreaksClaims);
    }

    [Fact]
    public void Claimant_WithOnlyUnprovenProgress_BreaksClaimsLikeASilentOne()
    {
        for (var slice = 0; slice < 4; slice++) Claim(slice, 0);
        Advance(_ttl / 2);
        MarkSuspect(0, 1, 2);
        for (var percent = 1; percent < 8; percent++)
        {
            for (var slice = 0; slice < 4; slice++) Claim(slice, percent, (byte)percent);
            foreach (var request in DrainRequests()) EndChallenge(request, StorageChallengeOutcome.Offline);
            Advance(Minute);
        }
        // The fourth claim was never checked, so it is not suspect.
        Hold(Bob, 4);
        Assert.True(View().Nodes[Alice.Id].BreaksClaims);
        Assert.False(GetClaim(3).IsSuspect);
    }

    private CoreOutput.DownloadProofChallengeRequest StartChallenge(int slice)
    {
        Claim(slice, 0);
        Advance(_ttl / 2);
        Claim(slice, 5, 1);
        MarkSuspect(slice);
        return Assert.Single(DrainRequests());
    }

    private static ReplicaKey Copy(int slice) => new(Alice.Id, _model, slice);

    private void MarkSuspect(params int[] slices) =>
        _state.SetClaimsToCheck([.. slices.Select(slice => new PeerDownloadToVerify(Copy(slice), _ttl))], _now);

    private List<CoreOutput.DownloadProofChallengeRequest> DrainRequests()
    {
        _state.Update(_timings, _now);
        return [.. _outbox.Drain().OfType<CoreOutput.DownloadProofChallengeRequest>()];
    }

    private void EndChallenge(CoreOutput.DownloadProofChallengeRequest request, StorageChallengeOutcome outcome) =>
        _state.OnChallengeEnded(
            new CoreInput.DownloadProofChallengeEnded(request.Claim, request.Nonce, outcome), _timings, _now);

    private void Advance(long ms) => _now = _now.Plus(ms);

    private void Claim(int slice, int percent, params byte[] parts) => PublishClaim(slice, new V1.Claim
    {
        ProgressPercent = (uint)percent,
        Parts = ByteString.CopyFrom(parts),
    });

    private void PublishClaim(int slice, V1.Claim body, SimKey? key = null) => _views.OnAccepted(
        CreateSigned(
            key ?? Alice, RecordKind.Claim, RecordBodyCodec.CreateSliceSubject(_model, slice), body, 400 * Day, ++_seq),
        _now);

    private void Hold(SimKey key, int slices) => _views.OnAccepted(
        CreateSigned(key, RecordKind.Holding, _model.ToArray(), new V1.Holding
        {
            Verified = ByteString.CopyFrom(SliceSet.All(slices).ToBitmap()),
        }, 400 * Day, ++_seq), _now);

    private FetchClaim GetClaim(int slice) => View().Models.Single().Claims.Single(c => c.Slice == slice);

    private SwarmView View() => _views.Build(_ => null, [])!;
}
