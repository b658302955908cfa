using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning.Allocation;

/// <summary>The choice of the copies that are given up to make room.</summary>
public sealed class SpareCopyFinderTests
{
    [Theory]
    [InlineData(1, 0, 3)]
    [InlineData(5, 0, 3)]
    [InlineData(7, 0, 4)]
    [InlineData(5, 12, 6)]
    [InlineData(9, 1, 5)]
    public void Floor_IsHalfOfTheHigherTarget_AndAtLeastThree(int networkCopies, int modelCopies, int floor) =>
        Assert.Equal(floor, SpareCopyFinder.GetFloor(
            new ModelView(SwarmFixture.Model(1, slices: 1, copies: modelCopies), [], []),
            ReplicationPolicy.Default with { Copies = networkCopies }));

    [Fact]
    public void WholeCopyIsGivenUp_EvenIfItSpansNodes_AndLessWouldDo() => Assert.Equal(
        ["model 0: 4 on node 2, leaving 2", "model 0: 6 on node 3, leaving 2"],
        new FullSwarm(0, 0, 0).MakingRoom().Model(10, 1).Part(2, 0, 4).Part(3, 4, 6).Model(2).ListReleases());

    [Fact]
    public void NothingIsGivenUp_IfTheCopyWouldStillNotFit()
    {
        var swarm = new FullSwarm(3, 0).MakingRoom().Model(10, 1, 2).Model(14);

        Assert.Empty(swarm.ListReleases());
        Assert.Equal(FullSwarm.Slice, swarm.Allocate().Models.Last().MissingBytes);
    }

    [Theory]
    [InlineData(OriginStatus.Unknown, 0, true)]
    [InlineData(OriginStatus.There, 3, true)]
    [InlineData(OriginStatus.Gone, 3, false)]
    public void RoomIsMade_ForSlicesThatOnlyTheOriginHas_UnlessItHasVanished(OriginStatus origin, int held, bool isMade)
    {
        var swarm = new FullSwarm(0, 0, 0).MakingRoom().Model(10, 1, 2, 3).AtOrigin(8).Part(2, 0, held).Origin(origin);

        Assert.Equal(isMade ? ["model 0: 10 on node 1, leaving 3"] : [], swarm.ListReleases());
    }

    [Theory]
    [InlineData(OriginStatus.There)]
    [InlineData(OriginStatus.Unknown)]
    [InlineData(OriginStatus.Gone)]
    public void ModelWithASliceThatNoNodeHas_GivesUpNothing(OriginStatus origin)
    {
        var swarm = new FullSwarm(0, 0, 0, 0).MakingRoom().AtOrigin(10).Origin(origin);
        for (var node = 1; node <= 4; node++) swarm.Part(node, 0, 6);

        Assert.Empty(swarm.Model(2).ListReleases());
    }

    /// <summary>Node 2 has released its copy, but still publishes no free space. Node 1's copy is needed too.</summary>
    [Theory]
    [InlineData(31, false, true)]
    [InlineData(31, true, false)]
    [InlineData(40, false, false)]
    public void SpaceThatATrustedNodeHasJustFreed_KeepsTheOtherReleasesGoing(int minutes, bool isNew, bool continues)
    {
        var ticket = new ReleaseTicket(SwarmFixture.Now.UnixMs - minutes * 60_000, SwarmFixture.Id(2));
        var intent = new AnnouncedRelease(0, ticket) { Beneficiary = SwarmFixture.Model(1, 1).ModelId };
        var swarm = new FullSwarm(0, 0, 0).MakingRoom()
            .Node(2, node => node with { ProbationEndMs = isNew ? long.MaxValue : null })
            .Model(1, 1, 3).With(model => model with { Intents = [intent] }).AtOrigin(2);

        Assert.Equal(continues ? ["model 0: 1 on node 1, leaving 2"] : [], swarm.ListReleases());
    }

    [Fact]
    public void CopyThatALargerOneMakesUnnecessary_IsKept() => Assert.Equal(
        ["model 1: 20 on node 1, leaving 2"],
        new FullSwarm(0, 0).MakingRoom().Model(2, 1, 2).Model(20, 1, 2).Model(10).ListReleases());

    [Fact]
    public void Fragment_GoesBeforeTheModelWithTheMostCopies() => Assert.Equal(
        ["model 1: 5 on node 2, leaving 2"],
        new FullSwarm(0, 0, 0, 0).MakingRoom().Model(5, 1, 2, 3, 4).Model(90, 1).Part(2, 0, 5).Model(5).ListReleases());

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void FragmentOfAThirdCopy_YieldsToAWholeThirdCopy_OnlyUnderTheRescueRule(bool rescues, int releases) =>
        Assert.Equal(releases, new FullSwarm(0, 0).MakingRoom(rescues).Model(90, 1).Part(2, 0, 5).Model(5, 1)
            .ListReleases().Length);

    [Fact]
    public void FragmentOfASecondCopy_IsNeverGivenUp() =>
        Assert.Empty(new FullSwarm(0).MakingRoom().Model(90).Part(1, 0, 5).Model(5).ListReleases());

    /// <summary>The first model has <paramref name="copies"/>, and only its last holder can store the second.</summary>
    [Theory]
    [InlineData(3, 1, true, 2)]
    [InlineData(3, 1, false, null)]
    [InlineData(3, 2, true, null)]
    [InlineData(4, 1, true, 3)]
    [InlineData(4, 2, true, 3)]
    [InlineData(4, 3, true, null)]
    [InlineData(5, 3, true, 4)]
    public void Model_YieldsToOneWithTwoFewerCopies_AndGoesBelowTheFloorOnlyForASingleCopy(
        int copies, int wanting, bool rescues, int? left)
    {
        var swarm = new FullSwarm(new int[copies - 1]).MakingRoom(rescues)
            .Model(1, [.. Enumerable.Range(1, copies - 1)]).Model(1, [.. Enumerable.Range(1, wanting - 1)]);

        Assert.Equal(left, swarm.Allocate().Releases.Select(one => (int?)one.Spare.CopiesToLeave).SingleOrDefault());
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void Model_YieldsToOneWithOneFewerCopy_IfTheFounderGaveThatAHigherTarget(bool byFounder, int releases) =>
        Assert.Equal(releases, new FullSwarm(0, 0, 0).MakingRoom().Model(1, 1, 2, 3).Model(1, 1, 2).Target(7)
            .With(model => model with { IsFounderEntry = byFounder, ChangedMs = SwarmFixture.Now.UnixMs })
            .ListReleases().Length);

    [Fact]
    public void AmongEqualCopies_TheLowestTargetYields() => Assert.Equal(
        ["model 1: 1 on node 1, leaving 2"],
        new FullSwarm(0, 0).MakingRoom().Model(1, 1, 2).Model(1, 1, 2).Target(3).Model(1).ListReleases());

    /// <summary>Both models have four copies.</summary>
    [Theory]
    [InlineData(OriginStatus.Gone, OriginStatus.There, true)]
    [InlineData(OriginStatus.Gated, OriginStatus.There, true)]
    [InlineData(OriginStatus.Moved, OriginStatus.There, false)]
    [InlineData(OriginStatus.Unknown, OriginStatus.There, false)]
    [InlineData(OriginStatus.Gone, OriginStatus.Unknown, false)]
    public void OnlyAHostedModel_YieldsToAVanishedOne_DownToTheFloor(
        OriginStatus first, OriginStatus second, bool yields) =>
        Assert.Equal(
            yields ? ["model 1: 1 on node 4, leaving 3"] : [],
            new FullSwarm(0, 0, 0, 0).MakingRoom().Model(1, 1, 2, 3).Origin(first).Model(1, 2, 3, 4).Origin(second)
                .ListReleases());

    [Fact]
    public void PinnedCopy_IsNotCountedOn() => Assert.Equal(
        ["model 0: 1 on node 2, leaving 2"],
        new FullSwarm(0, 0).MakingRoom().Model(1, 2).Part(1, 0, 1, isPinned: true).Model(1).ListReleases());

    [Fact]
    public void FreeSpace_WaitsForTheRoomThatIsBeingMade_ButNotForEver()
    {
        // Node 1 could store the last model, but the second needs that space and node 2's.
        var swarm = new FullSwarm(4, 0, 0).MakingRoom().Model(6, 2, 3).Model(10).Target(7).Model(4).Target(2);
        var (planner, timeoutMs) = (new ReplicationPlanner(), TimingProfile.Real.AwaitRoomMs);
        bool MayFetch(long afterMs) =>
            swarm.Plan(planner, afterMs).Steps.Any(step => step.Action != ReplicationPlanAction.Blocked);

        Assert.Equal([false, false, true], [MayFetch(0), MayFetch(timeoutMs), MayFetch(timeoutMs + 1)]);
    }

    [Theory]
    [InlineData(2, 2)]
    [InlineData(3, 4)]
    public void Rescue_CountsNoHolderOnProbation(int copiesToLeave, int counted) => Assert.Equal(
        counted, ReleaseProcedure.CountAvailable(new ReleaseInput
        {
            Target = 9,
            CopiesToLeave = copiesToLeave,
            Holders = [.. Enumerable.Range(0, 4).Select(n => new PeerReplica(SwarmFixture.Id(n), [], true, n < 2))],
        }));
}
