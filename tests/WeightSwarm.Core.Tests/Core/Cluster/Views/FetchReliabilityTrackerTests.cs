using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;

namespace WeightSwarm.Tests.Core.Cluster.Views;

/// <summary>Claim timeouts, and the penalty for nodes that break their claims.</summary>
public sealed class FetchReliabilityTrackerTests
{
    private const long Minute = 60_000, Hour = 60 * Minute;

    private static readonly Hash256 _model = Hash256.Compute("model"u8);
    private static readonly TimingProfile _timings = TimingProfile.Real;

    private readonly SwarmViewBuilder _views = new(Founder.Id);
    private Instant _now = Now;
    private ulong _seq;

    public FetchReliabilityTrackerTests()
    {
        _views.OnAccepted(Charter(Founder, ReplicationPolicy.Default, Curator(Alice, "")), _now);
        var entry = EntryValue("org/model") with { ModelId = _model };
        _views.OnAccepted(
            CreateSigned(Alice, RecordKind.Entry, _model.ToArray(), RecordBodyCodec.MapEntry(entry), 400 * Day, 1),
            _now);
        foreach (var key in (SimKey[])[Alice, Bob])
            _views.OnAccepted(CreateSigned(key, RecordKind.Node, [], new V1.Node(), 400 * Day, 1), _now);
    }

    [Fact]
    public void RestartedClaim_DoesNotResetTimeout()
    {
        Claim(Alice, 0, percent: 5);
        var first = GetOnlyClaim().ProgressAtMs;
        Advance(Minute);
        Claim(Alice, 0, percent: 0);
        Assert.Equal(first, GetOnlyClaim().ProgressAtMs);
        Cancel(Alice, 0);
        Advance(Minute);
        Claim(Alice, 0, percent: 5);
        Assert.Equal(first, GetOnlyClaim().ProgressAtMs);
        Claim(Alice, 0, percent: 6);
        Assert.Equal(_now.MonotonicMs, GetOnlyClaim().ProgressAtMs);
    }

    [Fact]
    public void OldClaim_IsForgotten()
    {
        Claim(Alice, 0, percent: 5);
        Cancel(Alice, 0);
        Advance(_timings.BelowTarget.ClaimTtlMs);
        Claim(Alice, 0, percent: 0);
        Assert.Equal(_now.MonotonicMs, GetOnlyClaim().ProgressAtMs);
    }

    [Fact]
    public void Claimant_WhoseSlicesOthersFetch_IsPenalised_UntilItCompletesFetches()
    {
        for (var slice = 0; slice < 4; slice++) Claim(Alice, slice, percent: 1);
        Advance(_timings.LastCopy.ClaimTtlMs);
        Hold(Bob, 2);
        Assert.False(BreaksClaims(Alice));
        Hold(Bob, 3);
        Assert.True(BreaksClaims(Alice));
        Assert.False(BreaksClaims(Bob));

        // The fourth slice finally arrives: a ratio of 9 in 12 is still too low, but 13 in 16 is enough.
        Hold(Alice, 4);
        Assert.True(BreaksClaims(Alice));
        for (var slice = 4; slice < 8; slice++) Claim(Alice, slice, percent: 1);
        Hold(Alice, 8);
        Assert.False(BreaksClaims(Alice));
    }

    [Fact]
    public void Claimant_FetchingSequentially_BreaksNoClaims()
    {
        for (var slice = 0; slice < 8; slice++) Claim(Alice, slice, percent: 0);
        for (var round = 1; round <= 8; round++)
        {
            Advance(_timings.LastCopy.ClaimTtlMs - 1);
            Claim(Alice, 7, percent: round);
        }
        Hold(Bob, 7);
        Assert.False(BreaksClaims(Alice));
    }

    [Fact]
    public void Claimant_FakingProgress_BreaksClaimsAfterMaxFetchTime()
    {
        for (var slice = 0; slice < 4; slice++) Claim(Alice, slice, percent: 0);
        for (var passed = 0L; passed < _timings.LastCopy.MaxFetchMs; passed += Minute)
        {
            Advance(Minute);
            Claim(Alice, 3, percent: (int)(passed / Minute) + 1);
        }
        Hold(Bob, 3);
        Assert.True(BreaksClaims(Alice));
    }

    [Fact]
    public void Penalty_EndsOnFirstClaimAfterExpiry_AndDoublesNextTime()
    {
        BreakThreeClaims();
        Advance(_timings.BelowTarget.ClaimTtlMs - 1);
        Claim(Alice, 10, percent: 0);
        Assert.True(BreaksClaims(Alice));
        Advance(1);
        Claim(Alice, 10, percent: 0);
        Assert.False(BreaksClaims(Alice));

        // One more broken claim is now enough.
        Advance(_timings.LastCopy.ClaimTtlMs);
        Hold(Bob, 11);
        Assert.True(BreaksClaims(Alice));
        Advance(2 * _timings.BelowTarget.ClaimTtlMs - 1);
        Claim(Alice, 12, percent: 0);
        Assert.True(BreaksClaims(Alice));
        Advance(1);
        Claim(Alice, 12, percent: 0);
        Assert.False(BreaksClaims(Alice));
    }

    [Fact]
    public void Planner_IgnoresClaimsOfPenalisedNodes_AndDoesNotWaitForThem()
    {
        var swarm = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, slices: 1)).Node(0).Nodes(1, 6)
            .Holds(1, 0);
        for (var node = 2; node <= 6; node++) swarm.Claims(node, 0, score: 0);
        var view = swarm.SeenBy(0);
        var planner = new ReplicationPlanner();
        Assert.Empty(
            planner.Plan(view, SwarmFixture.CreateSituation(), SwarmFixture.Now)
                .Steps.Where(s => s.Action != ReplicationPlanAction.Keep));

        var breakers = Enumerable.Range(2, 5).Select(SwarmFixture.Id)
            .Select(id => KeyValuePair.Create(id, view.Nodes[id] with { BreaksClaims = true }));
        view = view with { Nodes = view.Nodes.SetItems(breakers) };
        var step = Assert.Single(planner.Plan(view, SwarmFixture.CreateSituation(), SwarmFixture.Now).Steps);
        Assert.Equal(ReplicationPlanAction.Take, step.Action);
    }

    private void BreakThreeClaims()
    {
        for (var slice = 0; slice < 3; slice++) Claim(Alice, slice, percent: 1);
        Advance(_timings.LastCopy.ClaimTtlMs);
        Hold(Bob, 3);
        Assert.True(BreaksClaims(Alice));
    }

    private void Advance(long ms) => _now = _now.Plus(ms);

    private void Claim(SimKey key, int slice, int percent) =>
        Publish(key, RecordKind.Claim, slice, new V1.Claim { ProgressPercent = (uint)percent });

    private void Cancel(SimKey key, int slice) =>
        Publish(key, RecordKind.Claim, slice, new V1.Claim { Cancelled = true });

    private void Publish(SimKey key, RecordKind kind, int slice, Google.Protobuf.IMessage body) => _views.OnAccepted(
        CreateSigned(key, kind, RecordBodyCodec.CreateSliceSubject(_model, slice), body, 400 * Day, ++_seq), _now);

    private void Hold(SimKey key, int slices) => _views.OnAccepted(
        CreateSigned(key, RecordKind.Holding, _model.ToArray(), new V1.Holding
        {
            Verified = Google.Protobuf.ByteString.CopyFrom(SliceSet.All(slices).ToBitmap()),
        }, 400 * Day, ++_seq), _now);

    private FetchClaim GetOnlyClaim() => Assert.Single(BuildView().Models.Single().Claims);

    private bool BreaksClaims(SimKey key) => BuildView().Nodes[new NodeId(key.Id.Hash)].BreaksClaims;

    private SwarmView BuildView() => _views.Build(_ => null, [])!;
}
