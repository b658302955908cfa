using System.Net;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Simulation.Reports;
using WeightSwarm.Simulation.Scenarios;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Tests.Simulation;

/// <summary>Single faults among a few friends, with real cores and the default timers in virtual time.</summary>
public sealed class SmallNetworkTests : IDisposable
{
    private const long Minute = 60_000, Hour = 60 * Minute, Day = 24 * Hour, MiB = 1L << 20, GiB = 1L << 30;

    private SimWorld _world = null!;

    public void Dispose() => _world?.Dispose();

    [Theory]
    [InlineData(2, 4)]
    [InlineData(3, 1)]
    [InlineData(5, 3)]
    [Trait("takes", "medium")]
    public void FewFriends_ShortStory_Passes(int nodes, ulong seed)
    {
        var failure = Runner.Run(ScenarioList.Find("friends-short")[0], seed, nodes).Failure;

        Assert.True(
            failure is null, $"tests/simulate run friends-short --seeds {seed}..{seed} --nodes {nodes}: {failure}");
    }

    [Theory]
    [InlineData(3, 2)]
    [InlineData(5, 4)]
    [Trait("takes", "soak")]
    public void FewFriends_WithMoreSeeds_Passes(int nodes, ulong seed) => FewFriends_ShortStory_Passes(nodes, seed);

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 1)]
    [InlineData(true, 40)]
    public void StalledFetch_GivesWay_AndResumesWithItsData(bool isCapped, int stalledModels)
    {
        Start(nodes: 3, copies: 2, donors: [2]);
        var first = Add(at: 1);
        _world.RunUntil("half is copied", Hour, 1000, () => _world.Metrics.TransferredBytes > GiB / 2);
        for (var model = 1; model < stalledModels; model++) Add(at: 1);
        if (isCapped) _world.Nodes[1].PauseUnannounced();
        else _world.Stop(1, hostToo: true);
        _world.RunFor(Hour);

        var second = Add(at: 0);
        _world.RunUntil("the second model is copied", 15 * Minute, Minute, () => Holds(2, second));

        if (isCapped) _world.Nodes[1].SetPaused(0);
        else _world.Start(1, 0);
        _world.RunUntil("all are copied", Day, Minute, () => _world.GetMinCopies() == 2);
        Assert.True(Holds(2, first));
        Assert.Equal((stalledModels + 1) * GiB, _world.Metrics.TransferredBytes);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 1)]
    [InlineData(5, 4)]
    public void NewModel_IsClaimedInTheFirstPass(int nodes, int slices)
    {
        Start(nodes, copies: nodes, donors: [.. Enumerable.Range(1, nodes - 1)]);

        _world.AddModel(0, 0, slices, GiB);
        _world.RunFor(3_000);

        Assert.Equal(nodes - 1, _world.Metrics.FetchesStarted);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void NewVolunteers_CopyOldModelsAtOnce_AndMakeNoSurplus(int volunteers)
    {
        const int holders = 3, copies = 5, models = 20;
        Start(holders + volunteers, copies, donors: [.. Enumerable.Range(1, 2 + volunteers)], lateNodes: volunteers);
        for (var model = 0; model < models; model++) _world.AddModel(0, model, slices: 1, 16 * MiB);
        _world.RunFor(Day + Hour);
        var (before, missing) = (_world.Metrics.FetchesStarted, Math.Min(volunteers, copies - holders));

        for (var node = holders; node < holders + volunteers; node++) _world.Start(node, 0);

        _world.RunUntil("copying starts", 15_000, 1000, () => _world.Metrics.FetchesStarted > before);
        _world.RunUntil("all are copied", 5 * Minute, 1000, () => _world.GetMinCopies() == holders + missing);
        _world.RunFor(Hour);
        Assert.Equal(missing * models, _world.Metrics.FetchesStarted - before);
    }

    [Fact]
    public void StalledFetch_OfPinnedModel_GivesWay()
    {
        Start(nodes: 3, copies: 2, donors: [2]);
        _world.Nodes[1].UpBytesPerSecond = 0;
        var pinned = _world.AddModel(1, 0, slices: 3, GiB);
        _world.Nodes[2].Handle(new WeightSwarm.Core.Protocol.Messages.CoreInput.PinsChanged([pinned.ModelId]), default);
        _world.RunFor(Hour);

        var second = Add(at: 0);

        _world.RunUntil("the second model is copied", 15 * Minute, Minute, () => Holds(2, second));
        Assert.False(Holds(2, pinned));
    }

    [Fact]
    public void StalledFetch_WithNothingElseToDo_StaysOpen()
    {
        Start(nodes: 2, copies: 2, donors: [1]);
        _world.Nodes[0].UpBytesPerSecond = 0;
        _world.AddModel(0, 0, slices: 5, GiB);

        _world.RunFor(Day);

        Assert.Equal((1, 0), (_world.Metrics.FetchesStarted, _world.Metrics.FetchesStopped));
    }

    /// <summary>The first models fill every fetch slot or all the space before the fault.</summary>
    [Theory]
    [InlineData("capped", 1, 1024)]
    [InlineData("capped", 1, 16)]
    [InlineData("capped", 40, 16)]
    [InlineData("asleep", 1, 1024)]
    [InlineData("slow", 1, 1024)]
    [InlineData("slow", 1, 16)]
    [InlineData("slow", 40, 16)]
    [InlineData("capped, and no space", 1, 1024)]
    public void SourceThatSendsLittle_HoldsUpNoOtherModel(string fault, int models, int sliceMiB)
    {
        Start(nodes: 3, copies: 2, donors: [2]);
        if (fault == "capped, and no space") Donate(2, 3 * GiB / 2);
        _world.Nodes[1].UpBytesPerSecond = 2_500_000;
        var slices = fault == "capped, and no space" ? 1 : 40 / models;
        for (var model = 0; model < models; model++) _world.AddModel(1, model, slices, sliceMiB * MiB);
        _world.RunUntil("data arrives", Hour, 1000, () => _world.Metrics.TransferredBytes > 0);
        if (fault == "slow") _world.Nodes[1].UpBytesPerSecond = 20_000;
        else if (fault == "asleep") _world.Nodes[1].Sleep(Day, countsSleep: true);
        else _world.Nodes[1].PauseUnannounced();
        _world.RunFor(20_000);

        var second = _world.AddModel(0, models, slices: 1, GiB);

        WaitForData(second, 150_000);
        _world.RunUntil("the second model is copied", 8 * Minute, Minute, () => Holds(2, second));
    }

    [Fact]
    public void HolderOfSomeSlicesIsCapped_TheOtherSlicesAreFetchedAtFullSpeed()
    {
        Start(nodes: 3, copies: 2, donors: [2]);
        var model = _world.CreateEntry(0, slices: 8, GiB, copies: 0);
        _world.PublishEntry(0, _world.Founder, model);
        _world.HoldInPlace(1, model, SliceSet.Create([0, 1, 2, 3]));
        _world.RunFor(5_000);
        _world.Nodes[1].PauseUnannounced();
        _world.RunFor(15_000);

        _world.HoldInPlace(0, model, SliceSet.Create([4, 5, 6, 7]));

        // The line needs 29 minutes.
        _world.RunUntil("four slices are copied", 33 * Minute, Minute, () => _world.Metrics.FetchedBytes == 4 * GiB);
    }

    [Fact]
    public void VerySlowSource_InALargeNetwork_HoldsUpNoOtherModel()
    {
        Start(nodes: 17, copies: 2, donors: [2]);
        _world.Nodes[1].UpBytesPerSecond = 20_000;
        _world.AddModel(1, 0, slices: 5, GiB);
        _world.RunFor(Minute);

        WaitForData(Add(at: 0), 2 * Minute);
    }

    [Fact]
    public void SlowAndFastSource_AreBothUsedThroughout()
    {
        Start(nodes: 3, copies: 2, donors: [2]);
        _world.Nodes[1].UpBytesPerSecond = 500_000;
        var slow = _world.AddModel(1, 0, slices: 200, 16 * MiB);
        _world.RunFor(2 * Minute);
        var fast = _world.AddModel(0, 1, slices: 500, 16 * MiB);
        Dictionary<Hash256, long> received = new() { [slow.ModelId] = 0, [fast.ModelId] = 0 };
        _world.Transferred += (_, model, _, bytes) => received[model] += bytes;

        _world.RunFor(30 * Minute);

        Assert.InRange(received[slow.ModelId], 30 * 60 * 400_000L, long.MaxValue);
        Assert.InRange(received[fast.ModelId], 30 * 60 * 2_000_000L, long.MaxValue);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void SmallModel_DoesNotWaitForAGiant(int holder)
    {
        Start(nodes: 3, copies: 2, donors: []);
        _world.AddModel(1, 0, slices: 652, GiB);
        Donate(2, 1500 * GiB);
        _world.RunFor(2 * Minute);
        Assert.Contains(_world.Nodes[2].Core.Plan.Steps, IdleSourceOracle.WaitsForSlot);

        var small = _world.AddModel(holder, 1, slices: 1, 16 * MiB);

        _world.RunUntil("the small model is copied", Minute, 1000, () => Holds(2, small));
    }

    [Fact]
    public void FloodOfNewModels_FromEveryHolder_DoesNotStarveARepair()
    {
        Start(nodes: 3, copies: 3, donors: []);
        var old = Add(at: 0);
        _world.HoldInPlace(1, old);
        _world.RunFor(2 * Day);
        for (var model = 0; model < 80; model++) Add(at: model % 2);
        _world.RunFor(Minute);

        Donate(2);

        _world.RunUntil("the old model is repaired", 20 * Minute, Minute, () => Holds(2, old));
        Assert.InRange(_world.Nodes[2].Disk.Intact.Count, 3, 10);
    }

    [Fact]
    public void SlowHoldersAreBusy_TheOriginIsUsed()
    {
        Start(nodes: 3, copies: 3, donors: [2]);
        _world.Nodes[0].UpBytesPerSecond = _world.Nodes[1].UpBytesPerSecond = 20_000;
        _world.OriginBytesPerSecond = 100_000_000;
        _world.HoldInPlace(1, Add(at: 0));
        _world.RunFor(5 * Minute);
        var hosted = Add(at: 0);
        _world.HoldInPlace(1, hosted);

        _world.Nodes[2].Transfers.AddOrigin(hosted.ModelId);

        _world.RunUntil("the hosted model is copied", Minute, 1000, () => Holds(2, hosted));
    }

    [Theory]
    [InlineData(8, 8)]
    [InlineData(18, 16)]
    public void EverySourceIsSlow_EachHasOneFetch_UpToALimit(int sources, int fetches)
    {
        Start(nodes: 1 + sources, copies: 2, donors: [0]);
        for (var node = 1; node <= sources; node++)
        {
            _world.Nodes[node].UpBytesPerSecond = 20_000;
            _world.AddModel(node, node, slices: 5, GiB);
        }

        _world.RunFor(Hour);

        Assert.Equal((fetches, 0), (_world.Metrics.FetchesStarted, _world.Metrics.FetchesStopped));
    }

    [Fact]
    public void FetchesThatKeepFailing_HoldUpNoOtherModel()
    {
        Start(nodes: 3, copies: 2, donors: [2], fetchTimeoutMs: 15_000);
        _world.Nodes[1].PauseUnannounced();
        for (var model = 0; model < 10; model++) Add(at: 1);
        _world.RunFor(Hour);

        // A model with two copies is less urgent than the failing ones.
        var second = _world.CreateEntry(10, slices: 1, GiB, copies: 3);
        _world.PublishEntry(0, _world.Founder, second);
        _world.HoldInPlace(0, second);
        _world.HoldInPlace(1, second);

        WaitForData(second, 2 * Minute);
    }

    [Theory]
    [InlineData(2, 3, 99)]
    [InlineData(2, 3, 3)]
    [InlineData(5, 30, 99)]
    [InlineData(20, 3, 99)]
    public void FriendsJoinLate_OneCopiesTheOnlyCopyAtOnce(int friends, int days, int donatedGiB)
    {
        Start(nodes: 1 + friends, copies: 2, donors: [], lateNodes: friends);
        var model = _world.AddModel(0, 0, slices: donatedGiB < 99 ? 5 : 1, GiB);
        _world.RunFor(days * Day);

        for (var node = 1; node <= friends; node++)
        {
            _world.Nodes[node].Disk.QuotaBytes = donatedGiB * GiB;
            _world.Start(node, 0);
        }

        WaitForData(model, 70_000);
        _world.RunUntil("the model is copied", 2 * Hour, Minute, () => _world.GetMinCopies() == 2);
        Assert.Equal(model.Bytes, _world.Metrics.FetchedBytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void FriendReturns_CopiesTheOnlyCopyAtOnce(bool wasSuspended)
    {
        Start(nodes: 2, copies: 2, donors: [1]);
        if (wasSuspended) _world.Nodes[1].Sleep(12 * Hour, countsSleep: true);
        else _world.Stop(1, hostToo: true);
        _world.RunFor(Hour);
        var model = Add(at: 0);
        _world.RunFor(11 * Hour);

        if (!wasSuspended) _world.Start(1, 0);

        WaitForData(model, Minute);
    }

    [Fact]
    public void FriendDonatesWhileOtherHolderIsAway_CopiesAtOnce()
    {
        Start(nodes: 3, copies: 2, donors: [1]);
        var model = Add(at: 0);
        _world.RunFor(Hour);
        _world.Stop(1, hostToo: true);
        _world.RunFor(2 * Day);

        Donate(2);

        WaitForData(model, 30_000);
    }

    [Theory]
    [InlineData(5, 15)]
    [InlineData(10, 15)]
    public void AllButTwoGoOff_TheTwoKeepCopying_AndNoticeTheNextFailure(int nodes, int withinMinutes)
    {
        Start(nodes, copies: 5, donors: [1]);
        _world.RunFor(Hour);
        for (var node = 2; node < nodes; node++) _world.Stop(node, hostToo: true);
        var model = Add(at: 0);

        _world.RunUntil("the model is copied", withinMinutes * Minute, Minute, () => Holds(1, model));

        _world.RunFor(30 * Minute);
        Assert.Null(_world.Nodes[1].Core.DegradedReason);
        _world.Stop(0, hostToo: true);
        _world.RunFor(5 * Minute);
        Assert.False(_world.Nodes[1].Core.GetReachability(_world.Nodes[1].Now)!.IsOnline(_world.Nodes[0].Id));
    }

    [Fact]
    [Trait("takes", "long")]
    public void AllButTwoOfManyGoOff_TheTwoKeepCopying() =>
        AllButTwoGoOff_TheTwoKeepCopying_AndNoticeTheNextFailure(nodes: 24, withinMinutes: 45);

    [Theory]
    [InlineData(0, true)]
    [InlineData(15, false)]
    public void TwoOfThreeHoldersGoOff_RepairStartsUnlessThatIsUsual(int usualHours, bool isRepaired)
    {
        Start(nodes: 4, copies: 3, donors: [1, 2], usualAbsenceMs: usualHours * Hour);
        var model = Add(at: 0);
        _world.RunUntil("three copies", 2 * Hour, Minute, () => _world.GetMinCopies() == 3);
        Donate(3);
        _world.RunFor(2 * Day);

        _world.Stop(1, hostToo: true);
        _world.Stop(2, hostToo: true);
        _world.RunFor(40 * Minute);
        Assert.Equal(isRepaired, Holds(3, model));

        _world.RunFor(15 * Hour);
        Assert.True(Holds(3, model));
    }

    [Fact]
    public void HalfTheMembersGoOnHoliday_TheOthersStillReachTheTarget()
    {
        Start(nodes: 10, copies: 4, donors: [1, 2]);
        var model = Add(at: 0);
        _world.RunFor(Hour);
        for (var node = 5; node < 10; node++) _world.Stop(node, hostToo: true);
        _world.RunFor(Day + Hour);

        Donate(3);

        _world.RunUntil("the fourth copy is made", Hour, Minute, () => Holds(3, model));
    }

    [Fact]
    public void HolderMovesInWithAnother_ItsCopyIsReplacedWithinAnHour()
    {
        Start(nodes: 5, copies: 4, donors: [1, 2, 3]);
        var model = Add(at: 0);
        _world.RunFor(2 * Day);
        Donate(4);

        foreach (var node in new[] { 2, 3 })
        {
            _world.Stop(node, hostToo: true);
            _world.Net.SetAddress(node, new IPAddress([81, 1, 0, (byte)node]));
            _world.Start(node, 0);
        }

        _world.RunUntil("a fourth home has a copy", Hour, Minute, () => Holds(4, model));
    }

    [Fact]
    public void OnlyReachableMemberIsOffEveryNight_ItsReturnStartsNoRepair()
    {
        Start(nodes: 10, copies: 2, donors: [1], behindNat: [.. Enumerable.Range(1, 9)]);
        Add(at: 0);
        _world.RunFor(Hour);
        for (var node = 2; node < 10; node++) Donate(node);

        for (var night = 0; night < 5; night++)
        {
            _world.RunFor(12 * Hour);
            _world.Stop(0, hostToo: true);
            _world.RunFor(12 * Hour);
            _world.Start(0);
        }

        Assert.Equal(1, _world.Metrics.FetchesStarted);
    }

    [Fact]
    public void WitnessIsShutDownEveryNight_CopiesBehindNatKeepCounting()
    {
        Start(nodes: 5, copies: 3, donors: [2, 3], behindNat: [2, 3, 4]);
        Add(at: 0);
        _world.RunFor(Hour);

        for (var night = 0; night < 12; night++)
        {
            _world.RunFor(9 * Hour);
            _world.Stop(1, hostToo: true);
            _world.RunFor(15 * Hour);
            _world.Start(1, 0);
            for (var step = 0; step < 30; step++)
            {
                _world.RunFor(10_000);
                Assert.Equal((night, 3), (night, CountCopies(4)));
            }
        }
    }

    [Theory]
    [InlineData(4, 0)]
    [InlineData(1, 2)]
    public void NewModels_AreCopiedOnce_DespiteSlowUplinksAndNewMembers(int slices, int newMembers)
    {
        const int Models = 6;
        Start(nodes: 5, copies: 2, donors: [1, 2, 3, 4], lateNodes: newMembers);
        Add(at: 0);
        _world.RunFor(2 * Day);
        for (var node = 5 - newMembers; node < 5; node++) _world.Start(node, 0);
        _world.RunFor(Hour);

        for (var model = 1; model <= Models; model++)
        {
            _world.AddModel(0, model, slices, GiB);
            _world.RunFor(4 * Hour);
        }

        Assert.Equal((2, (1 + Models * slices) * GiB), (_world.GetMinCopies(), _world.Metrics.TransferredBytes));
    }

    /// <summary>After more than a night away, a node cannot know that the other was not back meanwhile.</summary>
    [Theory]
    [InlineData(false, 15, AlertState.Due)]
    [InlineData(true, 15, AlertState.Due)]
    [InlineData(false, 40, AlertState.Deferred)]
    [InlineData(true, 40, AlertState.Deferred)]
    public void OnlyReachableMemberDies_ThoseBehindNatNotice(bool shutsDown, int awayHours, AlertState state)
    {
        Start(nodes: 3, copies: 2, donors: [], behindNat: [1, 2]);
        _world.RunFor(Hour);

        _world.Stop(0, hostToo: true);
        _world.RunFor(10 * Minute);
        Assert.True(_world.Nodes[1].ConsidersAbsent(_world.Nodes[0].Id));
        Assert.True(_world.Nodes[1].ConsidersAbsent(_world.Nodes[2].Id));
        Assert.Equal(AlertState.Deferred, CheckIsolation(1));

        _world.RunFor(10 * Hour);
        if (shutsDown) _world.Stop(1, hostToo: true);
        else _world.Nodes[1].Sleep(awayHours * Hour, countsSleep: true);
        _world.RunFor(awayHours * Hour);
        if (shutsDown) _world.Start(1, 0);
        _world.RunFor(20 * Minute);
        Assert.Equal((state, AlertState.Due), (CheckIsolation(1), CheckIsolation(2)));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(23, false)]
    [InlineData(23, true)]
    public void OfflineHolder_CountsForExactlyTheGracePeriod(int ranHours, bool observerRestarts)
    {
        Start(nodes: 3, copies: 3, donors: [1, 2]);
        Add(at: 0);
        _world.RunFor(ranHours * Hour);
        Assert.Equal(3, CountCopies(0));

        _world.Stop(2, hostToo: true);
        _world.RunFor(60 * Hour);
        if (observerRestarts)
        {
            _world.Stop(0, hostToo: true);
            _world.Start(0, 1);
        }
        _world.RunFor(12 * Hour - 5 * Minute);
        Assert.Equal((3, 3), (CountCopies(0), CountCopies(1)));

        _world.RunFor(10 * Minute);
        Assert.Equal((2, 2), (CountCopies(0), CountCopies(1)));
        _world.RunFor(Hour);
        Assert.DoesNotContain(_world.Nodes[0].Disk.Records, record => record.Author == _world.Nodes[2].Id);
    }

    [Fact]
    public void OtherHolderVanishes_CopyOnNewMemberCounts()
    {
        Start(nodes: 3, copies: 2, donors: [1, 2], lateNodes: 1);
        var model = Add(at: 0);
        _world.RunFor(2 * Day);
        _world.Start(2, 0);
        _world.Stop(1, hostToo: true);

        _world.RunUntil("the new member has a copy", Hour, Minute, () => Holds(2, model));

        _world.RunFor(5 * Minute);
        Assert.Equal(ModelLossRisk.Safe, ModelHealthReport.Compute(GetReachability(0)).Models.Single().Risk);
    }

    [Fact]
    public void MonitorReturns_DeadNodeStaysDead()
    {
        Start(nodes: 3, copies: 3, donors: []);
        _world.RunFor(Hour);
        _world.Stop(1, hostToo: true);
        _world.RunFor(Hour);
        _world.Stop(2, hostToo: true);
        _world.RunFor(10 * Hour);
        var sinceMs = _world.Nodes[0].Core.GetAbsentSinceMs(_world.Nodes[2].Id);

        _world.Start(1, 0);

        for (var minute = 0; minute < 20; minute++)
        {
            _world.RunFor(Minute);
            Assert.InRange(_world.Nodes[0].Core.GetAbsentSinceMs(_world.Nodes[2].Id) - sinceMs ?? Day, 0, Minute);
        }
    }

    [Fact]
    public void ServerDiesWhileItsMonitorIsOff_NodeBehindNatKeepsItsOwnTime()
    {
        Start(nodes: 3, copies: 3, donors: [], behindNat: [2]);
        _world.Stop(1, hostToo: true);
        _world.RunFor(Hour);
        _world.Stop(0, hostToo: true);
        _world.RunFor(10 * Hour);

        _world.Start(1, 0);
        _world.RunFor(Hour);

        var sinceMs = _world.Nodes[2].Core.GetAbsentSinceMs(_world.Nodes[0].Id);
        Assert.InRange(_world.Nodes[2].Now.MonotonicMs - sinceMs ?? 0, 11 * Hour, 11 * Hour + 5 * Minute);
    }

    [Fact]
    public void AllPeersOff_NodeDoesNotWakeEverySecond()
    {
        Start(nodes: 3, copies: 5, donors: [1, 2]);
        Add(at: 0);
        _world.RunFor(Hour);
        _world.Stop(1, hostToo: true);
        _world.Stop(2, hostToo: true);
        _world.RunFor(Hour);
        var before = _world.Metrics.Ticks;

        _world.RunFor(10 * Hour);

        Assert.InRange(_world.Metrics.Ticks.All - before.All, 1, 3_000);
        Assert.InRange(_world.Metrics.Ticks.Plans - before.Plans, 0, 10);
    }

    private void Start(
        int nodes, int copies, int[] donors, int[]? behindNat = null, long usualAbsenceMs = 0, int lateNodes = 0,
        long fetchTimeoutMs = long.MaxValue)
    {
        _world = new SimWorld(1, nodes, ReplicationPolicy.Default with { Copies = copies }, trace: null)
        {
            PieceBytes = 16 << 20,
            FetchStepMs = 10_000,
            FetchTimeoutMs = fetchTimeoutMs,
            KeepsCancelledData = true,
            UpBytesPerSecond = 2_500_000,
        };
        foreach (var node in _world.Nodes)
        {
            node.Disk.QuotaBytes = donors.Contains(node.Number) ? 99 * GiB : 0;
            node.UsualAbsenceMs = usualAbsenceMs;
            _world.Net.SetAddress(node.Number, new IPAddress([80, (byte)(node.Number + 1), 0, 1]));
            _world.Net.Topology.BehindNat[node.Number] = behindNat?.Contains(node.Number) == true;
            if (node.Number < nodes - lateNodes) _world.Start(node.Number, node.Number == 0 ? [] : [0]);
            if (node.Number == 0) _world.PublishCharter(0);
        }
        _world.RunFor(10 * Minute);
    }

    private CatalogueEntry Add(int at) => _world.AddModel(at, _world.Entries.Count, slices: 1, GiB);

    private void WaitForData(CatalogueEntry model, long withinMs)
    {
        var hasData = false;
        _world.Transferred += (_, id, _, _) => hasData |= id == model.ModelId;
        _world.RunUntil(
            $"data of {model.Model} arrives", withinMs, 1000, () => hasData, _world.Nodes[^1].DescribePlan);
    }

    private void Donate(int node, long bytes = 99 * GiB)
    {
        _world.Nodes[node].Disk.QuotaBytes = bytes;
        _world.Nodes[node].Transfers.ReportCapacity();
    }

    private bool Holds(int node, CatalogueEntry model) => _world.Nodes[node].Disk.Has(model.ModelId, 0);

    private int CountCopies(int node) => ModelHealthReport.Compute(GetReachability(node)).Models.Single().Counted;

    private AlertState CheckIsolation(int node) => new AlertEvaluator(GetReachability(node)).CheckIsolation();

    private PeerReachability GetReachability(int node) =>
        _world.Nodes[node].Core.GetReachability(_world.Nodes[node].Now)!;
}
