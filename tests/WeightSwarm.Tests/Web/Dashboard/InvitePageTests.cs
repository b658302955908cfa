using WeightSwarm.Core.Common.Identity;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard;

namespace WeightSwarm.Tests.Web.Dashboard;

/// <summary>Correcting the address in an invite that this node creates.</summary>
public sealed class InvitePageTests
{
    private static readonly InviteReply _reply = new() { Invite = new NetworkInvite(default, []).ToString() };

    [Fact]
    public void IpAddress_BecomesPartOfTheInvite() => Assert.Equal(
        "203.0.113.7:6890", Assert.Single(NetworkInvite.Parse(GetInvite("203.0.113.7"), out _)!.Addresses).ToString());

    [Fact]
    public void HostName_IsCopiedWithTheInvite() =>
        Assert.Equal("nas.example.org:7", Assert.Single(NetworkInvite.FindAtOptions(GetInvite("nas.example.org:7"))));

    [Fact]
    public void InvalidAddress_IsKeptInTheForm()
    {
        var page = InvitePage.Render(_reply, "my nas");
        Assert.NotNull(page.Problem);
        Assert.Contains("value=\"my nas\"", page.Main.ToString(), StringComparison.Ordinal);
    }

    private static string GetInvite(string typed) =>
        InvitePage.Render(_reply, typed).Main.ToString().Split("</textarea>")[0].Split('>')[^1];
}
