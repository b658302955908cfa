using WeightSwarm.Tests.Cli;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Members;

namespace WeightSwarm.Tests.Web.Dashboard.Members;

public class MembersPageTests
{
    [Theory]
    [InlineData("paused", "Paused: ")]
    [InlineData("unchecked", "Unchecked: ")]
    [InlineData("probation", "On probation: ")]
    public void MemberWhoseCopiesMayCount_ShowsItsCondition(string standing, string note)
    {
        var member = new MemberInfo { NodeId = Samples.NodeA, Standing = standing };
        var transfers = Array.Empty<MemberTransfer>().ToLookup(_ => member.NodeId);

        var page = MembersPage.Render(
            new() { Members = { member } }, new(), new(), new(), transfers, new(true), FormValues.None).Main.ToString();

        Assert.Contains(note, page, StringComparison.Ordinal);
        Assert.DoesNotContain("Its copies do not count", page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("blocked-here", "it is blocked by this node", true)]
    [InlineData("unapproved", "it is not approved", false)]
    [InlineData("over-limit", "it is over the limit of nodes", false)]
    public void OfflineMember_IsExplained_AndOnlyTheOwnerSeesItsAddress(string standing, string reason, bool isOwner)
    {
        var member = new MemberInfo { NodeId = Samples.NodeA, NodeName = "<i>nas", Standing = standing };
        var peer = new PeerInfo { NodeId = Samples.NodeA, Liveness = "away", AbsentS = 7200 };
        (peer.Site, peer.Address) = ("<i>attic", "192.0.2.7:1");

        var transfers = new[] { new MemberTransfer("org/<b>", 1_000_000, 4_000_000) }.ToLookup(_ => member.NodeId);
        var page = MembersPage.Render(
            new() { Members = { member } }, new() { Peers = { peer } }, new(), new(), transfers, new(isOwner),
            FormValues.None).Main.ToString();

        Assert.Matches($"(?s)nas.*attic.*do not count: {reason}.*away, last seen 2", page);
        Assert.Matches("(?s)Copying <bdi>org/&lt;b&gt;.*1.* MB of 4", page);
        Assert.Equal(isOwner, page.Contains("/do/block-node-here", StringComparison.Ordinal));
        Assert.DoesNotContain("<i>", page, StringComparison.Ordinal);
        Assert.Equal(isOwner, page.Contains(peer.Address, StringComparison.Ordinal));
    }
}
