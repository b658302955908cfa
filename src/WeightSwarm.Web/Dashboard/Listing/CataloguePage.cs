using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Health;
using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Overview;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Listing;

/// <summary>Serves /models: one page of the catalogue, searched, filtered and sorted.</summary>
internal sealed class CataloguePage(ModelLookup lookup, ModelHealthHandler health, StatusHandler status, Clock clock)
    : IHttpRouteProvider
{
    public void Map(WebApplication app) => app.MapPage("/models", async (context, controls) =>
    {
        var (query, cancellation) = (CatalogueQuery.Parse(context.Request.Query), context.RequestAborted);
        var rows = (await ReadAsync(cancellation)).Rows;
        var found = query.Text.Length == 0 ? null : await lookup.SearchAsync(query.Text, cancellation);
        return Render(rows, found, query, controls, clock.Time.GetLocalNow());
    });

    /// <summary>Reads the node's status, and a row for each model that is catalogued or stored here.</summary>
    public async Task<(StatusReply Node, IReadOnlyList<ModelRow> Rows)> ReadAsync(CancellationToken cancellation)
    {
        var node = await status.StatusAsync(cancellation);
        if (node.Network?.CharterKnown != true)
            return (node, [.. node.Unlisted.Select(own => new ModelRow(own, null, null))]);
        var copies = (await health.ReadAsync(new HealthRequest(), cancellation)).Models
            .ToDictionary(model => model.InfoHashV2);
        var (reads, isAccepted) = (node.Reads.ToDictionary(read => read.InfoHashV2), ModelRow.AcceptsSingleCopy(node));
        return (node,
        [
            .. (await lookup.ListAsync(cancellation)).Models.Select(model => new ModelRow(
                model, copies.GetValueOrDefault(model.InfoHashV2), reads.GetValueOrDefault(model.InfoHashV2))
            { IsSingleCopyAccepted = isAccepted }),
        ]);
    }

    /// <summary>Renders the page. <paramref name="found"/> has the ids that match; null without a search.</summary>
    internal static DashboardPage Render(
        IReadOnlyList<ModelRow> all, IReadOnlySet<string>? found, CatalogueQuery query,
        DashboardActionControls controls, DateTimeOffset now)
    {
        var rows = all.Where(row => found is null || found.Contains(row.Model.InfoHashV2)).ToList();
        return new("Catalogue", Html.Of($"""
            <h1 class="title">Catalogue</h1>
            <section class="models" aria-label="Models">
            {(all.Count > 0 ? RenderResults(rows, query, controls, now) : Html.Of($"""
                <p>The catalogue has no models yet. <a href="/add">Add the first one</a>.</p>
                """))}
            </section>
            """));
    }

    private static Html RenderResults(
        List<ModelRow> found, CatalogueQuery query, DashboardActionControls controls, DateTimeOffset now)
    {
        var shown = found.FindAll(query.MatchesFilter);
        var pages = Math.Max(1, (shown.Count + CatalogueQuery.PageSize - 1) / CatalogueQuery.PageSize);
        query = query with { Page = Math.Min(query.Page, pages) };
        var first = (query.Page - 1) * CatalogueQuery.PageSize;
        var rows = query.Order(shown).Skip(first).Take(CatalogueQuery.PageSize).ToList();
        return Html.Of($"""
            <form class="search" method="get" action="/models" role="search">
            <input type="search" name="q" value="{query.Text}" aria-label="Name, link or licence"
                placeholder="Name, link or licence" spellcheck="false">
            {DashboardActionControls.Hidden("show", query.Show)}{DashboardActionControls.Hidden("sort", query.Sort)}
            <button>Search</button></form>
            <div class="views">
            <nav class="chips" aria-label="Show">{Html.Each(CatalogueQuery.Filters, filter => RenderChip(
                $"{filter.Label} ({found.Count((query with { Show = filter.Key }).MatchesFilter)})",
                query with { Show = filter.Key, Page = 1 }, filter.Key == query.Show))}</nav>
            <nav class="chips" aria-label="Sort by"><span class="small">Sort by</span>{Html.Each(
                CatalogueQuery.Orders, order => RenderChip(
                    order.Label, query with { Sort = order.Key, Page = 1 }, order.Key == query.Sort))}</nav>
            </div>
            {(rows.Count == 0 ? Html.Of($"""
                <p class="empty">No model matches. <a href="/models">Show all</a>, or <a href="/add">add one</a>.</p>
                """) : Html.Of($"""
                {ModelList.RenderActions(query.ToUrl(), controls)}
                {ModelList.Render(rows, controls, now)}
                <nav class="pages chips" aria-label="Pages">
                <span class="small">{first + 1}–{first + rows.Count} of {shown.Count}</span>
                {RenderPageLinks(query, pages)}</nav>
                {ModelReplicaCountDiagram.RenderLegend()}
                """))}
            """);
    }

    private static Html RenderPageLinks(CatalogueQuery query, int pages)
    {
        (string Label, int Page)[] links =
            [("First", 1), ("Previous", query.Page - 1), ("Next", query.Page + 1), ("Last", pages)];
        return Html.Each(
            links.Where(link => link.Page >= 1 && link.Page <= pages && link.Page != query.Page),
            link => RenderChip(link.Label, query with { Page = link.Page }, isCurrent: false));
    }

    private static Html RenderChip(string label, CatalogueQuery target, bool isCurrent) => Html.Of($"""
        <a href="{target.ToUrl()}" aria-current="{(isCurrent ? "true" : "false")}">{label}</a>
        """);
}
