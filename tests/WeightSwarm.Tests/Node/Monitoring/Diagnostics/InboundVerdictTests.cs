using WeightSwarm.Cli.Setup;
using WeightSwarm.Control.Overview;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

/// <summary>Every report of this node's reachability, against one table of situations.</summary>
public sealed class InboundVerdictTests
{
    [Theory]
    [InlineData("loopback", "loopback", "set up for testing", null, false)]
    [InlineData("lone server", "untested", "not yet known", null, false)]
    [InlineData("lone home", "untested", "probably cannot connect", null, false)]
    [InlineData("lone home with models", "closed", "probably cannot connect", "probably cannot connect", false)]
    [InlineData("joining", "no-member", "No other node can be reached", null, false)]
    [InlineData("untested", "untested", "not yet known", null, false)]
    [InlineData("open", "reachable", "Other nodes can connect", null, false)]
    [InlineData("one LAN", "reachable", "Only nodes on your LAN", null, false)]
    [InlineData("all closed", "closed", "one node needs open ports", "cannot connect or join", true)]
    [InlineData("server offline", "no-member", "No other node can be reached", "cannot connect or join", true)]
    [InlineData("server", "closed", "only those whose ports are open", "Outgoing connections are enough", false)]
    [InlineData("relay", "closed", "through a third one", "No action is needed", false)]
    public void Reports_Agree(string situation, string setup, string overview, string? doctor, bool warnsOfInvite)
    {
        var verdict = Create(situation) with { Ports = (6890, 6891) };
        var note = PortDiagnostics.CreateNote(verdict, verdict.Ports);
        var status = new StatusReply { Network = new() };
        if (note is not null) status.Troubles.Add(DiagnosticMapper.Map(note));
        status.Inbound = InboundStatusSource.Map(verdict, status.Troubles);

        var shown = ReachabilityCheck.Read(status, join: null);
        Assert.Equal(setup, shown.State);
        if (setup == "closed") Assert.Equal($"{note}.", Assert.Single(shown.Advice));

        var card = NetworkStatusSection.Render(status, [], DashboardActionControls.Owner).ToString();
        Assert.Contains(overview, card, StringComparison.Ordinal);

        if (doctor is null) Assert.Null(note);
        else Assert.Contains(doctor, $"{note}", StringComparison.Ordinal);
        Assert.Empty(Alert.FromDiagnostics(note is null ? [] : [note]));

        var invite = InvitePage.Render(
            new InviteReply { Invite = "invite", Warning = verdict.InviteWarning }, typed: "");
        Assert.Equal(warnsOfInvite, invite.Main.ToString().Contains("needs open ports", StringComparison.Ordinal));
    }

    private static InboundVerdict Create(string situation) => situation switch
    {
        "loopback" => new() { IsLoopbackOnly = true },
        "lone server" => new() { HasPublicRoute = true, ServesOutsiders = true },
        "lone home" => new(),
        "lone home with models" => new() { ServesOutsiders = true },
        "joining" => new() { IsJoining = true },
        "untested" => CreateMember(CreateHomes(2)),
        "open" => CreateMember(CreateHomes(2)) with { HasBeenDialled = true, HasPublicRoute = true },
        "one LAN" => CreateMember(CreateHomes(2)) with { HasBeenDialled = true },
        "all closed" => CreateClosed(CreateHomes(2)),
        "server offline" => CreateClosed(CreateHomes(1).Server(9, relays: true, absentMs: 5_000)),
        "server" => CreateClosed(CreateHomes(2).Server(9, relays: false)),
        "relay" => CreateClosed(CreateHomes(2).Server(9, relays: true)),
        _ => throw new ArgumentOutOfRangeException(nameof(situation)),
    };

    private static SwarmFixture CreateHomes(int count) =>
        new SwarmFixture().Nodes(1, count).BehindNat(usesRelays: true, [.. Enumerable.Range(1, count)]);

    private static InboundVerdict CreateClosed(SwarmFixture swarm) => CreateMember(swarm) with { IsBehindNat = true };

    private static InboundVerdict CreateMember(SwarmFixture swarm) =>
        new() { HasOtherMembers = true, Members = PeerReachability.FromView(swarm.SeenBy(1), SwarmFixture.Now) };
}
