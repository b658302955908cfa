using WeightSwarm.Core.Content.Models;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Publishing;

/// <summary>Renders the index's list, with one row for each name. site.js reads its data attributes.</summary>
internal static class SiteModelList
{
    private const int RevisionLength = 12;

    /// <summary>Renders the search box and the sort order, which only the script reveals.</summary>
    public static Html Finder { get; } = Html.Of($"""
        <div class="finder" role="search">
        <label hidden>Search by name, link, commit, quantisation, licence or tag<input type="search"></label>
        <label hidden>Sort by<select><option value="">Name</option><option value="-added">Newest</option>
        <option value="bytes">Smallest</option><option value="-bytes">Largest</option>
        <option value="-parameters">Most parameters</option><option value="copies">Fewest copies</option>
        </select></label>
        <p class="small" role="status">Every model is listed here: search with your browser's Find in page.</p>
        </div>
        """);

    /// <summary>Renders a section. The versions of each name must start with the one that it leads to.</summary>
    public static Html Render(string id, string heading, IEnumerable<ListedModel> models) => !models.Any()
        ? Html.None : Html.Of($"""
            <section class="models {id}" aria-labelledby="{id}"><h2 id="{id}">{heading}</h2>
            <ul>{Html.Each(
                models.GroupBy(model => model.Entry.Model, StringComparer.OrdinalIgnoreCase),
                versions => RenderRow([.. versions]))}</ul></section>
            """);

    /// <summary>Formats a parameter count as model names do, such as 7.2B; empty if it is unknown.</summary>
    public static string FormatParameters(CatalogueEntry entry) => (entry.WeightMetadata?.Parameters ?? 0) switch
    {
        <= 0 => "",
        >= 999_950_000_000 and var count => FormattableString.Invariant($"{count / 1e12:0.#}T"),
        >= 999_500_000 and var count => FormattableString.Invariant($"{count / 1e9:0.#}B"),
        >= 1_000_000 and var count => FormattableString.Invariant($"{count / 1e6:0}M"),
        var count => FormattableString.Invariant($"{count:N0}"),
    };

    /// <summary>Returns the GGUF quantisations, the selected weights or the main data type; empty if unknown.</summary>
    public static string FormatQuantisation(ListedModel model) => !model.Quantisations.IsEmpty
        ? string.Join(", ", model.Quantisations)
        : model.Entry.Selection.Length > 0 ? model.Entry.Selection
        : model.Entry.WeightMetadata?.Dtypes is [var most, ..] ? most.Dtype : "";

    /// <summary>Returns what tells a version from the others of its name.</summary>
    public static string FormatVersion(ListedModel model)
    {
        var revisions = model.Entry.ListCommits().Where(model.HasRefs).Prepend(model.Entry.GetLatestCommit())
            .Select(commit => model.FormatRevision(commit, RevisionLength)).Distinct();
        return Join([.. revisions, FormatQuantisation(model), ByteSize.Format(model.Entry.GetLatestCommit().Bytes)]);
    }

    private static Html RenderRow(List<ListedModel> versions)
    {
        var (main, weakest) = (versions[0], versions.MinBy(version => version.Site.Copies)!);
        var (entry, isAlone) = (main.Entry, versions.Count == 1);
        var details = Join(
            FormatParameters(entry) is { Length: > 0 } count ? $"{count} parameters" : "", entry.Licence,
            isAlone ? FormatVersion(main) : "", main.Site.IsVanished ? SitePages.FormatOrigin(main.Site) : "");
        return Html.Of($"""
            <li class="model {(isAlone ? main.Site.Health : "")}" data-words="{(isAlone ? ListWords(main) : "")}"
            data-hashes="{(isAlone ? ListHashes(main) : "")}"
            data-added="{versions.Max(version => version.Site.AddedMs)}" data-bytes="{entry.GetLatestCommit().Bytes}"
            data-copies="{weakest.Site.Copies}" data-parameters="{entry.WeightMetadata?.Parameters ?? 0}">
            <div class="name"><a href="{main.GetPath(SitePages.Index)}"><bdi>{entry.Model}</bdi></a>
            <p class="small">{details}</p></div>
            {(isAlone ? Html.Of($"""
                <p class="copies">{SitePages.FormatCopies(main.Site)}
                <span>{SitePages.FormatHealth(main)}</span></p>
                """) : Html.Of($"""
                <p class="copies">{Plural.Format(versions.Count, "revision")}</p>
                <ul class="versions">{Html.Each(versions, RenderVersion)}</ul>
                """))}</li>
            """);
    }

    private static Html RenderVersion(ListedModel model) => Html.Of($"""
        <li data-words="{ListWords(model)}" data-hashes="{ListHashes(model)}">
        <a href="{model.GetPath(SitePages.Index)}">{FormatVersion(model)}</a>
        <span class="small">{SitePages.FormatDate(model.Site.AddedMs)} · {SitePages.FormatCopies(model.Site)},
        {Join(SitePages.FormatHealth(model), model.Site.IsVanished ? SitePages.FormatOrigin(model.Site) : "")}
        </span></li>
        """);

    /// <summary>Returns what a search finds besides the visible text.</summary>
    private static string ListWords(ListedModel model)
    {
        var entry = model.Entry;
        return string.Join(' ', CatalogueFuzzySearch.ListKeywords(entry).Append(entry.Revision)
            .Concat(entry.Aliases.Commits.Select(alias => alias.Commit))
            .Concat(entry.Attachments.Select(commit => commit.Revision)).Distinct());
    }

    /// <summary>Returns the info-hashes that a search finds besides the model's id.</summary>
    private static string ListHashes(ListedModel model) =>
        string.Join(' ', model.Entry.Aliases.Torrents.Prepend(Convert.ToHexString(model.Entry.InfoHashV1.AsSpan())))
            .ToLowerInvariant();

    public static string Join(params string[] parts) => string.Join(" · ", parts.Where(part => part.Length > 0));
}
