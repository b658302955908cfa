using System.Net;
using System.Text.RegularExpressions;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.Web.Publishing;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Web.Publishing;

/// <summary>The totals at the top of a site's index, and its request for help.</summary>
public sealed class SiteHelpTests
{
    private const long Hour = 3_600_000;

    private readonly InviteWithNotes _invite = new(new NetworkInvite(new NetworkId(Id(9).Hash), []), null, "");

    [Fact]
    public void LoneFounder_NeedsTwoMoreCopies_HoweverMuchSpaceItHas() => Assert.Equal(
        new SiteCapacity(1, 200 * Gigabyte, 4L << 30), SiteCapacity.Compute(CreateFounder().SeenBy(1), Now));

    [Fact]
    public void Totals_IncludeNodesThatAreOffForTheNight_ButNotThoseThatAreGoneOrDoNotCount()
    {
        var view = CreateFounder().Node(2, 8 * Hour).Server(3, relays: true)
            .Node(4, TimingProfile.Real.GraceMs + 1).Node(5, draining: true).Node(6).SeenBy(1);
        var blocked = view.Nodes[Id(6)] with { Standing = MemberStanding.Blocked };

        var capacity = SiteCapacity.Compute(view with { Nodes = view.Nodes.SetItem(Id(6), blocked) }, Now);

        Assert.Equal((3, 400m * Gigabyte), (capacity.Nodes, capacity.DonatedBytes));
    }

    [Fact]
    public void LargestDonations_DoNotOverflow()
    {
        var view = CreateFounder().Nodes(2, 16).SeenBy(1);
        var nodes = view.Nodes.SetItems(
            view.Nodes.Select(node => KeyValuePair.Create(node.Key, node.Value with { DonatedBytes = 1L << 60 })));

        Assert.Equal(16m * (1L << 60), SiteCapacity.Compute(view with { Nodes = nodes }, Now).DonatedBytes);
    }

    [Fact]
    public void Need_DoesNotFollowFreeSpaceUp_UntilTheDonationsChange()
    {
        var (full, roomy) = (Compute(free: 0), Compute(free: 10 * Gigabyte));
        Assert.True(full.NeededBytes > roomy.NeededBytes);

        Assert.Equal(roomy, roomy.KeepLowerNeed(full));
        Assert.Equal(roomy, full.KeepLowerNeed(roomy));
        Assert.Equal(full, full.KeepLowerNeed(roomy with { DonatedBytes = 1 }));
        Assert.Equal(full, full.KeepLowerNeed(roomy with { Nodes = 9 }));

        static SiteCapacity Compute(long free) =>
            SiteCapacity.Compute(CreateFounder().Node(2, free: free).SeenBy(1), Now);
    }

    [Fact]
    public void Index_AsksForHelpBeforeTheModels_AndHasThePlainInviteAfterThem() => Assert.Matches(
        "has 2 nodes and 3 TB of donated space It needs at least 4 GB more.*install WeightSwarm.*" +
        $"sudo weightswarm setup --invite 'https://example.org/#key=abc'.*org/model-0.*network join {_invite.Invite}",
        Render(new(2, 3_000 * Gigabyte, 4 * Gigabyte), _invite, copies: [1]));

    [Fact]
    public void UnknownUrl_IsExplainedBesideTheCommand() => Assert.Contains(
        "setup --invite 'SITE_URL#key=abc' Replace SITE_URL", Render(new(1, 0, 0), _invite, copies: [], url: ""));

    [Fact]
    public void SiteWithoutAnInvite_OffersOtherWaysToHelp()
    {
        var text = Render(new(1, 0, Gigabyte), invite: null, copies: [1]);

        Assert.Matches("1 node and no donated space.*for an invite.*seed.*mirror.*org/model-0", text);
        Assert.DoesNotContain("weightswarm setup", text);
    }

    [Theory]
    [InlineData(new int[0], "donated space More space lets")]
    [InlineData(new[] { 3, 4 }, "enough copies of every model")]
    [InlineData(new[] { 3, -1 }, "donated space More space lets")]
    [InlineData(new[] { 3, 2, -1 }, "1 model has too few copies")]
    [InlineData(new[] { 0, 2 }, "2 models have too few copies")]
    public void WithoutAShortfall_OnlyWhatIsKnownIsClaimed(int[] copies, string expected)
    {
        var text = Render(new(3, Gigabyte, 0), _invite, copies);

        Assert.Contains(expected, text);
        Assert.DoesNotContain("at least", text);
    }

    private static SwarmFixture CreateFounder() => new SwarmFixture().WithCopies(3, timings: TimingProfile.Real)
        .With(Model(0, slices: 2, sliceBytes: 1 << 30)).Node(1).Holds(1, 0, 1);

    /// <summary>Returns the index's text. Each model has a target of 3 copies; -1 is an unknown count.</summary>
    private static string Render(
        SiteCapacity capacity, InviteWithNotes? invite, int[] copies, string url = "https://example.org/")
    {
        var sites = copies.Select((count, number) => new SiteModel(Model(number, slices: 1))
        {
            Health = count < 0 ? SiteListing.Unknown : "thin",
            Copies = Math.Max(0, count),
            Target = 3,
        });
        var html = new SitePages("archive", url, "abc", new([], [], IsInDht: true), Now.UnixMs)
            .RenderIndex([.. sites.Select(site => new ListedModel(site, "", false, false))], capacity, invite, []);
        return WebUtility.HtmlDecode(Regex.Replace($"{html}", @"(<[^>]*>|\s)+", " "));
    }
}
