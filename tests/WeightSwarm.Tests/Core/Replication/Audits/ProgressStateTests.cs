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
public sealed class ProgressStateTests
{
    private const long Minute = 60_000;

    private static readonly Hash256 _model = Hash256.Compute("model"u8);
    private static readonly Timings _timings = Timings.Real;
    private static readonly long _ttl = _timings.U0.ClaimTtlMs;

    private readonly SwarmViewBuilder _views = new(Founder.Id);
    private readonly Outbox _outbox = new();
    private readonly ProgressState _state;
    private Instant _now = Now;
    private ulong _seq;

    public ProgressStateTests()
    {
        _state = new ProgressState(_outbox, _views, new byte[32]);
        _views.OnAccepted(Charter(Founder, Policy.Default, Curator(Alice, "")), _now);
        var entry = EntryValue("org/model") with { ModelId = _model };
        _views.OnAccepted(
            Of(Alice, RecordKind.Entry, _model.ToArray(), RecordBodies.MapEntry(entry), 400 * Day, 1), _now);
        foreach (var key in (SimKey[])[Alice, Bob])
            _views.OnAccepted(Of(key, RecordKind.Node, [], new V1.Node(), 400 * Day, 1), _now);
    }

    [Fact]
    public void Tend_AsksForWhatIsNew_OnceHalfTheTimeoutIsOver()
    {
        Claim(0, 0);
        Pass(Minute);
        Claim(0, 3, 0b111);
        Pass(2 * Minute);
        Doubt(0);
        var ask = Assert.Single(Asks());
        Assert.Equal((Copy(0), SliceProgressMap.FromBitmap([0b111])), (ask.Claim, ask.Parts));
        Assert.Equal(_timings.AuditTimeoutMs + 348, ask.TimeoutMs);
        // No further challenge is sent while one is open.
        Claim(0, 9, 0b1111);
        Assert.Empty(Asks());
        End(ask, ChallengeOutcome.Proven);
        Assert.Empty(Asks());
        Pass(_ttl / 4 - 1);
        Assert.Empty(Asks());
        Pass(1);
        Assert.Equal(SliceProgressMap.FromBitmap([0b1000]), Assert.Single(Asks()).Parts);
        Assert.Equal((2, 1), _state.Count);
    }

    [Fact]
    public void Progress_ThatIsShown_IsBelievedFromWhenItWasSaid()
    {
        Claim(0, 0);
        Pass(3 * Minute);
        Claim(0, 3, 0b111);
        var saidMs = _now.MonotonicMs;
        Doubt(0);
        Assert.Equal(_now.MonotonicMs - _ttl / 2, Seen(0).ProgressAtMs);
        var ask = Assert.Single(Asks());
        Pass(1_000);
        Claim(0, 9, 0b1111);
        End(ask, ChallengeOutcome.Proven);
        Assert.Equal((saidMs, true, false), (Seen(0).ProgressAtMs, Seen(0).IsSuspect, Seen(0).IsDisproved));
    }

    [Theory]
    [InlineData(ChallengeOutcome.Offline)]
    [InlineData(ChallengeOutcome.Unknown)]
    public void Progress_OfWhichNothingIsShown_BuysNothing_AndIsAskedForAgainAndAgain(ChallengeOutcome outcome)
    {
        Claim(0, 0);
        Pass(_ttl / 2);
        Doubt(0);
        var beganMs = _now.MonotonicMs - _ttl / 2;
        var asked = 0;
        for (var second = 0; second < 3_600; second++)
        {
            if (second % 60 == 0) Claim(0, 1 + second / 60, [.. Enumerable.Repeat((byte)255, 1 + second / 60)]);
            foreach (var ask in Asks())
            {
                asked++;
                End(ask, outcome);
            }
            Pass(1_000);
        }
        Assert.Equal((beganMs, false), (Seen(0).ProgressAtMs, Seen(0).IsDisproved));
        // Immediately, then after 1, 3, 7, 15 and 31 minutes.
        Assert.Equal(6, asked);
        // The first successful proof makes the progress count.
        Pass(4 * Minute);
        End(Assert.Single(Asks()), ChallengeOutcome.Proven);
        Assert.True(Seen(0).ProgressAtMs > beganMs + 3_000_000);
    }

    [Fact]
    public void Progress_WithoutNewParts_IsNotAskedFor_AndBuysNothing()
    {
        Claim(0, 0);
        Pass(_ttl / 2);
        Doubt(0);
        var beganMs = Seen(0).ProgressAtMs;
        for (var percent = 1; percent < 30; percent++)
        {
            // Progress as reported by a version that sends no part map.
            Claim(0, percent);
            Pass(Minute);
            Assert.Empty(Asks());
        }
        Assert.Equal(beganMs, Seen(0).ProgressAtMs);
    }

    [Fact]
    public void Claim_ThatShowsOtherBytes_CountsForNothing()
    {
        var ask = AskedFor(0);
        End(ask, ChallengeOutcome.Failed);
        Assert.True(Seen(0).IsDisproved);
        Claim(0, 50, 255, 255, 255);
        Pass(_ttl);
        Assert.Empty(Asks());
        Assert.True(Seen(0).IsDisproved);
    }

    [Fact]
    public void Claim_IsFoundFalse_ByTheSecondDenialAndNotTheFirst()
    {
        End(AskedFor(0), ChallengeOutcome.NotHeld);
        Assert.False(Seen(0).IsDisproved);
        Pass(Minute - 1);
        Assert.Empty(Asks());
        Pass(1);
        End(Assert.Single(Asks()), ChallengeOutcome.NotHeld);
        Assert.True(Seen(0).IsDisproved);
    }

    [Fact]
    public void Claim_ThatIsTakenBackWhileItIsAsked_IsNotFoundFalse()
    {
        var ask = AskedFor(0);
        Say(0, new V1.Claim { Cancelled = true });
        End(ask, ChallengeOutcome.Failed);
        Claim(0, 50, 255);
        Assert.False(Seen(0).IsDisproved);
    }

    [Fact]
    public void Ended_WithAnotherNonce_IsNothing()
    {
        var ask = AskedFor(0);
        _state.OnChallengeEnded(
            new CoreInput.ProgressEnded(ask.Claim, new Nonce(1), ChallengeOutcome.Failed, ""), _timings, _now);
        Assert.False(Seen(0).IsDisproved);
    }

    [Fact]
    public void Tend_AsksAClaimantOneThing_AndFourAtOnceWhenItAnswers()
    {
        int[] slices = [.. Enumerable.Range(0, 8)];
        foreach (var slice in slices) Claim(slice, 0);
        Pass(_ttl / 2);
        foreach (var slice in slices) Claim(slice, 5, 1);
        Doubt(slices);
        var first = Assert.Single(Asks());
        End(first, ChallengeOutcome.Proven);
        var four = Asks();
        Assert.Equal(4, four.Count);
        foreach (var ask in four) End(ask, ChallengeOutcome.Proven);
        var rest = Asks();
        Assert.Equal(3, rest.Count);
        End(rest[0], ChallengeOutcome.Offline);
        Assert.Empty(Asks());
        Assert.Equal(8, four.Concat(rest).Append(first).Select(ask => ask.Nonce).Distinct().Count());
        Assert.Equal(8, four.Concat(rest).Append(first).Select(ask => ask.Claim).Distinct().Count());
    }

    [Fact]
    public void NextDueMs_IsWhenItAsks()
    {
        Claim(0, 0);
        Pass(_ttl / 2);
        Doubt(0);
        Assert.Equal(long.MaxValue, _state.NextDueMs);
        Claim(0, 5, 1);
        Assert.True(_state.NextDueMs <= _now.MonotonicMs);
        var ask = Assert.Single(Asks());
        Assert.Equal(long.MaxValue, _state.NextDueMs);
        End(ask, ChallengeOutcome.Offline);
        Assert.Equal(_now.MonotonicMs + _timings.PlanMs, _state.NextDueMs);
    }

    [Theory]
    [InlineData(ChallengeOutcome.Failed, true)]
    [InlineData(ChallengeOutcome.Offline, false)]
    [InlineData(ChallengeOutcome.Proven, false)]
    public void Claimant_WhoLied_IsNotWaitedFor_WhenOthersMakeWhatItClaimed(ChallengeOutcome outcome, bool breaks)
    {
        for (var slice = 0; slice < 3; slice++) Claim(slice, 0);
        Pass(_ttl / 2);
        for (var slice = 0; slice < 3; slice++) Claim(slice, 5, 1);
        Doubt(0, 1, 2);
        for (var asks = Asks(); asks.Count > 0; asks = Asks())
            foreach (var ask in asks)
                End(ask, outcome);
        Hold(Bob, 3);
        Assert.Equal(breaks, View().Nodes[Alice.Id].BreaksClaims);
    }

    [Fact]
    public void Claimant_WhoShowsNothingAndSaysMuch_BreaksItsClaimsLikeASilentOne()
    {
        for (var slice = 0; slice < 4; slice++) Claim(slice, 0);
        Pass(_ttl / 2);
        Doubt(0, 1, 2);
        for (var percent = 1; percent < 8; percent++)
        {
            for (var slice = 0; slice < 4; slice++) Claim(slice, percent, (byte)percent);
            foreach (var ask in Asks()) End(ask, ChallengeOutcome.Offline);
            Pass(Minute);
        }
        // The fourth claim was never checked, so it is not suspect.
        Hold(Bob, 4);
        Assert.True(View().Nodes[Alice.Id].BreaksClaims);
        Assert.False(Seen(3).IsSuspect);
    }

    private CoreOutput.RequestProgressProof AskedFor(int slice)
    {
        Claim(slice, 0);
        Pass(_ttl / 2);
        Claim(slice, 5, 1);
        Doubt(slice);
        return Assert.Single(Asks());
    }

    private static CopyKey Copy(int slice) => new(Alice.Id, _model, slice);

    private void Doubt(params int[] slices) =>
        _state.SetClaimsToCheck([.. slices.Select(slice => new ClaimCheck(Copy(slice), _ttl))], _now);

    private List<CoreOutput.RequestProgressProof> Asks()
    {
        _state.Update(_timings, _now);
        return [.. _outbox.Drain().OfType<CoreOutput.RequestProgressProof>()];
    }

    private void End(CoreOutput.RequestProgressProof ask, ChallengeOutcome outcome) =>
        _state.OnChallengeEnded(new CoreInput.ProgressEnded(ask.Claim, ask.Nonce, outcome, ""), _timings, _now);

    private void Pass(long ms) => _now = _now.Plus(ms);

    private void Claim(int slice, int percent, params byte[] parts) => Say(slice, new V1.Claim
    {
        ProgressPercent = (uint)percent,
        Parts = ByteString.CopyFrom(parts),
    });

    private void Say(int slice, V1.Claim body) => _views.OnAccepted(
        Of(Alice, RecordKind.Claim, RecordBodies.CreateSliceSubject(_model, slice), body, 400 * Day, ++_seq), _now);

    private void Hold(SimKey key, int slices) => _views.OnAccepted(
        Of(key, RecordKind.Holding, _model.ToArray(), new V1.Holding
        {
            Verified = ByteString.CopyFrom(SliceSet.All(slices).ToBitmap()),
        }, 400 * Day, ++_seq), _now);

    private SliceClaim Seen(int slice) => View().Models.Single().Claims.Single(c => c.Slice == slice);

    private SwarmView View() => _views.Build(_ => null, [])!;
}
