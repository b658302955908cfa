using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Swarm;

public sealed class HousemateTests
{
    private const string Home = "45.11.1.2", Friend = "45.12.1.2", Cafe = "45.13.1.2", Lan = "192.168.1.3";
    private const int Self = 0;
    private const uint OwnRouter = 9;

    private static readonly LanAddress _ownLan =
        new(IPEndPoint.Parse("192.168.1.2:6890"), OwnRouter) { Subnet = IPNetwork.Parse("192.168.1.0/24") };

    private readonly MemberRig _net = new();

    [Theory]
    [InlineData(Cafe, 1, 1, 1)]
    [InlineData("2a01:db8::3", 1, 1, 1)]
    [InlineData(Cafe, 1, 0, 1)]
    [InlineData(Cafe, 1, 2, 2)]
    [InlineData(Cafe, 3, 2, 1)]
    [InlineData(Home, 2, 2, 1)]
    public void Housemates_CountOnce_UnlessTheLatestRoundSeparatesThem(string at, uint first, uint second, int copies)
    {
        Join(2, Home, Mate(3, first));
        Join(3, at, Mate(2, second));

        Assert.Equal((copies, copies), (_net.Health.Counted, _net.Reliable));
    }

    [Theory]
    [InlineData(2, 3, 4)]
    [InlineData(3, 4, 2)]
    [InlineData(4, 2, 3)]
    public void TravellerOrLiar_DoesNotMergeTwoHomes(int laptop, int nas, int friend)
    {
        foreach (var (at, round) in new[] { (Cafe, 1U), (Friend, 1U), (Cafe, 0U), (Friend, 0U) })
        {
            Join(nas, Home, Mate(laptop, round));
            Join(friend, Friend, Mate(laptop, round));
            Join(laptop, at, Mate(nas), Mate(friend));

            var view = _net.Core.View!;
            Assert.Equal((2, 2), (_net.Health.Counted, _net.Reliable));
            Assert.Equal(2, view.CountOtherCopies(view.Models[0], 0, ReplicaAvailability.Staying));
        }
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void Copy_KeepsAHousemateFromFetching_OnlyIfThatConfirms(uint round, bool isPrevented)
    {
        Join(2, Home, Mate(3, round));
        Join(3, Cafe, Mate(2));
        var nodes = new PlannerNodeTable(_net.Core.View!, _net.Rig.Now);
        var marks = nodes.StartSlice(target: 3);

        marks.MarkOccupied(nodes.Find(MemberRig.Key(3).Id));

        Assert.Equal(isPrevented, marks.FindOccupiedConflict(nodes.Find(MemberRig.Key(2).Id), out _) >= 0);
    }

    [Theory]
    [InlineData(true, false, Lan, 1)]
    [InlineData(false, false, Lan, 0)]
    [InlineData(true, true, Lan, 0)]
    [InlineData(true, false, Friend, 0)]
    public void Caller_IsRemembered_OnlyFromItsOwnLanAddress(bool isLan, bool isRouter, string declared, uint round)
    {
        Start(_net);
        _net.Connect(2, Lan, lan: isLan ? new LanContact(7, isRouter) : null);
        _net.Join(2, declared);

        Assert.Equal(round, GetPublished(_net, 2).Round);
    }

    [Theory]
    [InlineData(MemberRig.FounderNode, Home, 1)]
    [InlineData(MemberRig.FounderNode, "45.11.1.77", 0)]
    [InlineData(5, Home, 0)]
    public void SharedPublicAddress_IsRemembered_OnlyIfObserved(int witness, string at, uint round)
    {
        Start(_net);
        _net.JoinServer(witness, Friend);
        _net.Join(2, at);
        ReportBothAtHome(witness);

        Assert.Equal(round, GetPublished(_net, 2).Round);
    }

    [Fact]
    public void SingleWitness_IsCheckedOnTheLan()
    {
        Start(_net);
        _net.JoinServer(5, Friend);
        _net.Join(2, Home, Lan);
        ReportBothAtHome(witness: 5);

        var probe = Assert.Single(_net.TickAfter(1000).OfType<CoreOutput.DialBackRequest>());
        _net.Rig.Handle(new CoreInput.DialBackEnded(probe.Session, true, new LanContact(7, IsRouter: false)));

        Assert.Equal($"{Lan}:6890", probe.Address.ToString());
        Assert.True(GetPublished(_net, 2).IsTogether);
    }

    [Theory]
    [InlineData(true, true, 1)]
    [InlineData(true, false, 0)]
    [InlineData(false, true, 0)]
    public void MemberBehindVpn_IsRemembered_OnlyIfItAnswersOnTheLan(bool answers, bool isLan, uint round)
    {
        Start(_net);
        // A sighting on an overlay network must not stand in for the probe.
        _net.Connect(2, "100.64.0.3");
        var lan = new LanAddress(IPEndPoint.Parse($"{Lan}:7000"), OwnRouter);
        JoinFromCafe(lan);

        var probe = Assert.Single(_net.TickAfter(1000).OfType<CoreOutput.DialBackRequest>());
        _net.Rig.Handle(new CoreInput.DialBackEnded(probe.Session, answers, isLan ? new(7, IsRouter: false) : null));

        Assert.Equal((MemberRig.Key(2).Id, $"{Lan}:7000"), (probe.Peer, $"{probe.Address}"));
        Assert.Equal(round, GetPublished(_net, 2).Round);
        _net.TickAfter(150_000);
        JoinFromCafe(lan);
        Assert.Equal(round == 0, _net.TickAfter(31_000).OfType<CoreOutput.DialBackRequest>().Any());
    }

    [Theory]
    [InlineData($"{Lan}:6890", OwnRouter, true)]
    [InlineData($"{Lan}:6890", 0, true)]
    [InlineData($"{Lan}:6890", OwnRouter + 1, false)]
    [InlineData($"{Lan}:22", OwnRouter, false)]
    [InlineData("192.168.1.2:6890", OwnRouter, false)]
    [InlineData("192.168.2.3:6890", OwnRouter, false)]
    [InlineData("127.0.0.1:6890", OwnRouter, false)]
    [InlineData("[fd00::3]:6890", OwnRouter, false)]
    public void LanAddress_IsProbed_OnlyIfItMayBeOnThisLan(string address, uint router, bool isProbed)
    {
        Start(_net);
        JoinFromCafe(new LanAddress(IPEndPoint.Parse(address), router));

        Assert.Equal(isProbed, _net.TickAfter(1000).OfType<CoreOutput.DialBackRequest>().Any());
        Assert.Equal(0U, GetPublished(_net, 2).Round);
        Assert.Equal([_ownLan with { Subnet = null }], LanAddress.ReadAll(_net.Core.Nodes[_net.Core.Self]));
    }

    [Theory]
    [InlineData(7, 1, 1)]
    [InlineData(8, 1, 0)]
    [InlineData(7, 0, 0)]
    public void Newcomer_AdoptsConfirmedHousematesOfTheSamePlace(ulong place, uint confirmation, uint round)
    {
        Start(_net);
        Join(2, Home, Mate(Self) with { Place = 7 }, Mate(3) with { Place = place });
        Join(3, Cafe, Mate(2, confirmation));
        _net.Connect(2, Lan, outbound: true, lan: new LanContact(1, IsRouter: false));

        Assert.Equal(round, GetPublished(_net, 3).Round);
    }

    [Fact]
    public void Separation_LastsForAYear_AndEndsWhenTheyMeetAgain()
    {
        Start(_net);
        Join(2, Cafe, Mate(Self));
        var saved = _net.Rig.Handle(new CoreInput.SeparationRequested([MemberRig.Key(2).Id]))
            .OfType<CoreOutput.SaveHousematesRequest>().Single();

        var later = new MemberRig(365 * TestRecords.Day);
        later.Rig.Handle(new CoreInput.SavedPeersLoaded(new SavedPeerState { Housemates = saved.Housemates }));
        Start(later);
        Assert.Equal(2U, GetPublished(later, 2).Round);

        later.Connect(2, Lan, outbound: true, lan: new LanContact(0xA1B2C3D4E5F6, IsRouter: false));
        Assert.Equal(Mate(2, round: 3) with { Place = 1 }, GetPublished(later, 2));
    }

    [Fact]
    public void MalformedStatements_AreIgnored()
    {
        var body = new V1.Node { Housemates = { Housemate.WriteAll([Mate(2, uint.MaxValue), Mate(3), Mate(3, 2)]) } };
        body.Housemates.Add(new V1.Housemate { Node = ByteString.CopyFrom(1), Round = 1 });

        Assert.Equal([Mate(3)], Housemate.ReadAll(body));
    }

    private static void Start(MemberRig net)
    {
        net.Rig.Handle(new CoreInput.NodeDescriptionChanged(
            new AdvertisedNodeInfo([(IPAddress.Parse(Home), 6890, 6891)], "", "", false, "test", 0)
            {
                LanEndpoints = [(IPAddress.Parse("192.168.1.2"), 6890, 6891)],
                LanAddresses = [_ownLan],
            }));
        net.TickAfter(1000);
    }

    private static Housemate GetPublished(MemberRig net, int member)
    {
        net.TickAfter(60_000);
        net.TickAfter(60_000);
        return Housemate.Find(net.Core.Nodes[net.Core.Self], MemberRig.Key(member).Id);
    }

    private Housemate Mate(int member, uint round = 1) =>
        new(member == Self ? _net.Core.Self : MemberRig.Key(member).Id, round, Place: 0);

    private void ReportBothAtHome(int witness) => _net.Receive(_net.Sign(
        MemberRig.Key(witness), RecordKind.Sightings, [], new V1.Sightings
        {
            Sightings_ =
            {
                Housemate.WriteAll([Mate(Self), Mate(2)])
                    .Select(mate => new V1.Sighting { Node = mate.Node, Prefix = ByteString.CopyFrom(45, 11, 1) }),
            },
        }));

    private void JoinFromCafe(LanAddress lan)
    {
        Join(2, Cafe);
        var body = _net.Core.Nodes[MemberRig.Key(2).Id].Clone();
        body.LanAddresses.Add(lan.Write());
        _net.Receive(_net.Sign(MemberRig.Key(2), RecordKind.Node, [], body));
    }

    private void Join(int member, string address, params Housemate[] mates)
    {
        _net.Connect(member, address);
        _net.Join(member, address);
        var body = _net.Core.Nodes[MemberRig.Key(member).Id].Clone();
        body.Housemates.AddRange(Housemate.WriteAll([.. mates]));
        _net.Receive(_net.Sign(MemberRig.Key(member), RecordKind.Node, [], body));
    }
}
