using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Cluster.Locations;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Swarm;

public sealed class LocationTrackerTests
{
    private const string Server = "45.10.1.2", Home = "45.11.1.2", OtherHome = "45.12.1.2", Stranger = "45.66.1.2";

    private readonly MemberRig _net = new();

    [Theory]
    [InlineData("45.7{0}.1.2:6890", Stranger)]
    [InlineData("45.7{0}.1.2", Stranger)]
    [InlineData("10.9.{0}.2:6890", Stranger)]
    [InlineData("[2a0{0}::1]:6890", Stranger)]
    [InlineData("", Stranger)]
    [InlineData("45.7{0}.1.2:6890", "2a01:db8::1")]
    [InlineData("45.7{0}.1.2:6890", "100.64.0.5")]
    [InlineData("10.9.{0}.2", "100.64.0.5")]
    [InlineData("45.7{0}.1.2", "100.64.0.5")]
    [InlineData("", "100.64.0.5")]
    [InlineData("45.7{0}.1.2:6890", "127.0.0.1")]
    public void IdentitiesAtOneAddress_CountOnce_WhateverTheyDeclare(string declared, string seenAt)
    {
        for (var member = 2; member < 8; member++)
        {
            _net.Connect(member, seenAt);
            _net.Join(member, declared.Length == 0 ? [] : [string.Format(null, declared, member)]);
        }

        Assert.Equal((1, 1), (_net.Health.Counted, _net.Reliable));
        Assert.Equal(1, _net.Core.View!.CountOtherCopies(_net.Core.View!.Models[0], 0, ReplicaAvailability.Staying));
    }

    [Fact]
    public void IdentitiesAtOneAddress_CannotVouchForHiddenOnes()
    {
        _net.JoinServer(2, Server);
        _net.Report(2);
        for (var witness = 10; witness < 18; witness++) _net.JoinServer(witness, Stranger);
        _net.Join(3, Home);
        _net.Join(4, OtherHome);
        _net.Connect(3, "0.0.0.0", relayed: true);
        foreach (var witness in Enumerable.Range(10, 8).Concat([3, 4])) _net.Report(witness, (3, Home), (4, OtherHome));

        Assert.Equal((2, 2), (_net.Health.Counted, _net.Reliable));
        Assert.Equal(MemberStanding.Unconfirmed, _net.Find(3)!.Standing);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void InventedAddresses_TakeNoPlaceFromAVolunteer(bool areSeen)
    {
        for (var member = 10; member < 20; member++)
        {
            if (areSeen) _net.Connect(member, Stranger);
            _net.Join(member, $"45.11.1.{member}:6890");
        }
        _net.Join(2, Home);
        _net.Connect(2, Home);

        Assert.Equal(["v4:45.11.1.0/24"], _net.Find(2)!.Subnets.AsEnumerable());
        Assert.Equal(areSeen ? 2 : 1, _net.Health.Counted);
        Assert.Equal(9, _net.Core.View!.Nodes.Count);
    }

    [Theory]
    [InlineData(true, LocationEvidence.Witnessed)]
    [InlineData(false, LocationEvidence.Declared)]
    public void HomesBehindNat_Count_WithACurrentOrAnOlderRelay(bool isCurrent, LocationEvidence evidence)
    {
        _net.JoinServer(2, Server);
        _net.Join(3, Home);
        _net.Join(4, OtherHome);
        if (isCurrent) _net.Report(2, (3, Home), (4, OtherHome));

        Assert.Equal(3, _net.Health.Counted);
        Assert.Equal(evidence, _net.Core.Locations[MemberRig.Key(3).Id].Evidence);
    }

    [Fact]
    public void InventedAddresses_TakeNoPlaceFromAVolunteer_WithOnlyOneWitness()
    {
        _net.JoinServer(2, Server);
        for (var member = 10; member < 20; member++) _net.Join(member, $"45.11.1.{member}:6890");
        _net.Rig.Wait(1000);
        _net.Join(3, Home);
        _net.Report(2, [(3, Home), .. Enumerable.Range(10, 10).Select(member => (member, Stranger))]);

        Assert.Equal(3, _net.Health.Counted);
    }

    [Fact]
    public void SleepingFriend_KeepsCounting_WhenAServerJoins()
    {
        _net.JoinServer(2, Server);
        _net.Join(3, Home);
        _net.Report(2, (3, Home));
        _net.Rig.Wait(TestRecords.Hour);
        _net.Receive(_net.Sign(
            MemberRig.Key(2), RecordKind.Observation, MemberRig.Key(3).Id.Hash.ToArray(),
            new V1.Observation { Down = true, SinceMs = (ulong)_net.Rig.Now.UnixMs }));
        _net.Rig.Wait(TestRecords.Hour);

        _net.JoinServer(4, OtherHome);
        _net.Report(4, (2, Server));

        Assert.Equal(3, _net.Health.Counted);
    }

    [Theory]
    [InlineData(Stranger)]
    [InlineData("45.77.1.2")]
    public void IdentitiesAtOneAddress_CannotVoteAMemberOffline(string declared)
    {
        _net.JoinServer(2, Server);
        _net.JoinServer(3, Home);
        for (var member = 10; member < 18; member++)
        {
            _net.Connect(member, Stranger);
            _net.Join(member, $"{declared}:70{member}");
        }
        _net.Rig.Wait(1000);

        _net.Receive(Enumerable.Range(10, 8).Select(member => _net.Sign(
            MemberRig.Key(member), RecordKind.Observation, MemberRig.Key(3).Id.Hash.ToArray(),
            new V1.Observation { Down = true, SinceMs = (ulong)_net.Rig.Now.UnixMs })));

        Assert.Null(_net.Find(3)!.AbsentSinceMs);
    }

    [Fact]
    public void FoundersNode_OutweighsAWitnessThatLies()
    {
        _net.JoinServer(MemberRig.FounderNode, Server);
        _net.JoinServer(2, Stranger);
        _net.Join(3, Home);
        _net.Report(2, (3, Stranger), (MemberRig.FounderNode, Stranger));
        _net.Report(MemberRig.FounderNode, (3, Home));

        Assert.Equal(3, _net.Health.Counted);
    }

    [Theory]
    [InlineData("172.17.0.1")]
    [InlineData("127.0.0.1")]
    [InlineData(Server)]
    public void HomesSeenThroughAProxy_CountSeparately_OnlyWithACredibleAddress(string proxy)
    {
        _net.Join(2);
        _net.Join(3, Home);
        _net.Join(4, "45.77.1.2:6890");
        _net.Join(5, OtherHome);
        foreach (var member in new[] { 2, 3, 4, 5 }) _net.Connect(member, proxy, dialled: Server);

        Assert.Equal(2, _net.Health.Counted);
    }

    [Theory]
    [InlineData("192.168.1.3", "192.168.2.3")]
    [InlineData("172.17.0.2", "172.18.0.2")]
    [InlineData("100.101.7.12", "100.88.203.5")]
    [InlineData("fd7a:115c:a1e0::1", "169.254.3.4")]
    public void PrivateAddresses_AddNoLocation(string seenHere, string seenByFounder)
    {
        _net.JoinServer(MemberRig.FounderNode, Home);
        _net.JoinServer(2, OtherHome);
        _net.Join(3, seenHere);
        _net.Connect(3, seenHere);
        _net.Join(4, seenByFounder, "2a01:db8::4");
        _net.Report(MemberRig.FounderNode, (4, seenByFounder));
        Assert.Equal((2, 2), (_net.Health.Counted, _net.Reliable));

        _net.Connect(3, Server);
        Assert.Equal((3, 3), (_net.Health.Counted, _net.Reliable));
    }

    [Fact]
    public void OneHome_SeenOverBothFamilies_CountsOnce()
    {
        _net.Join(2, Home, "2a01:db8::2");
        _net.Join(3, Home, "2a01:db8::3");
        _net.Connect(2, Home);
        _net.Connect(3, "2a01:db8::3");

        Assert.Equal(1, _net.Health.Counted);
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 1)]
    public void FriendsOnAVpn_CountSeparately_IfTheirPublicAddressesAnswer(bool answer, int counted)
    {
        _net.Connect(2, "100.64.0.2");
        _net.Connect(3, "100.64.0.3");
        _net.Join(2, $"{Home}:6890");
        _net.Join(3, $"{OtherHome}:6890");

        foreach (var probe in _net.TickAfter(1000).OfType<CoreOutput.DialBackRequest>())
            _net.Rig.Handle(new CoreInput.DialBackEnded(probe.Session, answer));

        Assert.Equal(counted, _net.Health.Counted);
        Assert.Empty(_net.Rig.Ticks(60_000).OfType<CoreOutput.DialBackRequest>());
    }

    [Fact]
    public void MemberThatMoves_IsLocatedAtItsNewAddress()
    {
        _net.Join(2, Home);
        _net.Connect(2, Home);
        _net.Rig.Wait(60_000);
        _net.Connect(2, OtherHome);

        Assert.Equal(["v4:45.12.1.0/24"], _net.Find(2)!.Subnets.AsEnumerable());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(80)]
    public void Sightings_SurviveARestart_WhileTheMembersSleep(int hoursLater)
    {
        foreach (var member in new[] { 2, 3 }) _net.Connect(member, Stranger);
        _net.Join(2, Home);
        _net.Join(3, OtherHome);
        _net.TickAfter(1000);

        var restarted = new MemberRig(hoursLater * TestRecords.Hour);
        restarted.Receive(_net.Core.Records);
        restarted.TickAfter(1000);

        Assert.Equal(1, restarted.Health.Counted);
        Assert.Equal(["v4:45.66.1.0/24"], restarted.Find(2)!.Subnets.AsEnumerable());
    }

    [Theory]
    [InlineData(1, MemberStanding.Counted)]
    [InlineData(73, MemberStanding.Unconfirmed)]
    public void MemberKnownBeforeAnUpgrade_IsBelievedForOneGracePeriod(int hoursAgo, MemberStanding standing)
    {
        _net.Rig.Handle(new CoreInput.SavedPeersLoaded(new SavedPeerState
        {
            Known = [(MemberRig.Key(2).Id, TestRecords.Now.UnixMs - 30 * TestRecords.Day)],
            LocatingSinceMs = TestRecords.Now.UnixMs - hoursAgo * TestRecords.Hour,
        }));
        _net.Join(2, $"{Home}:6890");
        _net.Join(3, $"{OtherHome}:6890");
        _net.TickAfter(1000);

        Assert.Equal((standing, MemberStanding.Unconfirmed), (_net.Find(2)!.Standing, _net.Find(3)!.Standing));
    }

    [Fact]
    public void PeerThatKeepsMoving_CannotPushThisNodeOverTheRateLimit()
    {
        _net.Join(2, Home);
        var reports = Enumerable.Range(1, 120).Sum(second =>
        {
            _net.Connect(2, $"45.66.{second}.2");
            return _net.TickAfter(1000).OfType<CoreOutput.SaveRecordRequest>()
                .Count(save => save.Record.Kind == RecordKind.Sightings);
        });

        Assert.InRange(reports, 2, 8);
    }

    [Fact]
    public void LargestReport_FitsInARecord()
    {
        var sightings = Enumerable.Range(0, 300)
            .Select(member => new Sighting(MemberRig.Key(member).Id, IPAddress.Parse("2a01:db8::1"), 0));

        var read = SightingReport.Read(
            _net.Sign(TestRecords.Bob, RecordKind.Sightings, [], new SightingReport([.. sightings], 0).Write(1 << 30)),
            0);

        Assert.Equal((SightingReport.MaxPublished, null), (read.Sightings.Count, read.CalledMs));
    }

    [Theory]
    [InlineData(RecordKind.Sightings, "", "0aff")]
    [InlineData(RecordKind.Sightings, "", "0a060a0101120102")]
    [InlineData(RecordKind.MemberList, "00", "0aff")]
    [InlineData(RecordKind.MemberList, "00", "120101")]
    public void MalformedBody_IsForwardedAndIgnored(RecordKind kind, string subject, string body)
    {
        _net.JoinServer(2, Server);
        var record = RecordEnvelopeCodec.Write(
            TestRecords.Founder, TestRecords.Network, kind, Convert.FromHexString(subject),
            ByteString.CopyFrom(Convert.FromHexString(body)), 1, _net.Rig.Now.UnixMs, TestRecords.Day);

        _net.Rig.Frame(new SessionId(1), CoreRig.Push(record));

        Assert.NotNull(_net.Core.FindRecord(record.Key));
        Assert.Empty(_net.Core.Violations);
        Assert.Equal(1, _net.Health.Counted);
    }
}
