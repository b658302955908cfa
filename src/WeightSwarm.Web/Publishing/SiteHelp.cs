using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Publishing;

/// <summary>Renders what the archive needs, and the ways to help. The invite is null if the site has none.</summary>
internal sealed class SiteHelp(SitePages pages, SiteCapacity capacity, InviteWithNotes? invite)
{
    /// <summary>Renders the summary for the index's first screen.</summary>
    public Html RenderAppeal(IEnumerable<SiteModel> models) => Html.Card(
        "appeal", FormatTotals(), "appeal", $"""
        <p>{RenderNeed(models)}</p>
        {(invite is null ? Html.Of($"""
            <p>To donate space, ask this site's publisher for an invite. Without one, you can
            <a href="#seed">seed with a torrent client</a> or <a href="#mirror">mirror this archive</a>.</p>
            """) : RenderJoining())}
        """);

    /// <summary>Renders the section with every way to help.</summary>
    public Html RenderWays() => Html.Card("help", "How to help", "", $"""
        <h3>Donate disk space</h3>
        {(invite is null ? Html.Of($"<p>Ask this site's publisher for an invite to the network.</p>") : Html.Of($"""
            {RenderJoining()}
            <p>In a script, or with a version that does not accept the link, use the invite itself:</p>
            {ShellCommandMarkup.Line(
                $"sudo weightswarm network join {invite.Invite}{(invite.At is null ? "" : $" --at {invite.At}")}")}
            {ShellCommandMarkup.Line("sudo weightswarm setup")}
            """))}
        <h3 id="seed">Seed with your torrent client</h3>
        <p>Subscribe to an RSS feed, and keep seeding what it downloads. Your client may limit the number of articles
        that it keeps for a feed; raise that limit to see every model.</p>
        <p class="chips">{Html.Each(SiteFeed.All, feed => Html.Of($"""<a href="{feed.File}">{feed.Title}</a>"""))}</p>
        <h3 id="mirror">Mirror this archive</h3>
        <p>If you run a WeightSwarm network, it can keep its own copies, up to a size that you choose:</p>
        {pages.RenderCommand($"weightswarm follow {ShellQuoting.Quote(pages.Link)} --budget 1TB")}
        """);

    private string FormatTotals() =>
        $"This archive has {Plural.Format(capacity.Nodes, "node")} and " +
        $"{(capacity.DonatedBytes == 0 ? "no" : $"{ByteSize.FormatCompact(capacity.DonatedBytes)} of")} donated space";

    // The need is a lower bound, so a need of 0 does not show that the space is enough.
    private Html RenderNeed(IEnumerable<SiteModel> models)
    {
        const string RoomToGrow = "More space lets it preserve more models.";
        if (capacity.NeededBytes > 0)
            return Html.Of($"""
                It needs <strong>at least {ByteSize.FormatCompact(capacity.NeededBytes)} more</strong> to keep enough
                copies of each model on separate nodes.
                """);
        var byCounted = models.ToLookup(model => model.Health != SiteListing.Unknown);
        var lacking = byCounted[true].Count(model => model.Copies < model.Target);
        if (lacking > 0)
            return Html.Of($"{Plural.Format(lacking, "model has", "models have")} too few copies so far.");
        var areAllCounted = byCounted.Contains(true) && !byCounted.Contains(false);
        return Html.Of($"{(areAllCounted ? $"It has enough copies of every model. {RoomToGrow}" : RoomToGrow)}");
    }

    private Html RenderJoining() => Html.Of($"""
        <p>To help, <a href="#install">install WeightSwarm</a> on Linux and run this. It asks how much space you want to
        donate.</p>
        {pages.RenderCommand($"sudo weightswarm setup --invite {ShellQuoting.Quote(pages.Link)}")}
        {(!capacity.RequiresApproval ? Html.None : Html.Of($"""
            <p><strong>Your node needs approval</strong> before it stores anything. Ask this site's publisher for it,
            with the node ID that <code>weightswarm status</code> shows.</p>
            """))}
        """);
}
