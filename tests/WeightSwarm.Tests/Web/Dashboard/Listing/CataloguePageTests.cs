using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using WeightSwarm.Tests.Cli;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Listing;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;

namespace WeightSwarm.Tests.Web.Dashboard.Listing;

public class CataloguePageTests
{
    private static readonly ModelRow[] _rows = [.. Enumerable.Range(0, 45).Select(number => CreateRow(number))];

    [Theory]
    [InlineData("risk")]
    [InlineData("name")]
    [InlineData("size")]
    [InlineData("added")]
    public void Pages_ListEveryModelOnce(string order) => Assert.Equal(
        _rows.Select(row => row.Model.InfoHashV2).Order(),
        Enumerable.Range(1, 3).SelectMany(page => ListIds(Render(_rows, $"sort={order}&page={page}"))).Order());

    [Theory]
    [InlineData("page=2147483647", "41–45 of 45")]
    [InlineData("page=-1&sort=x&show=y", "1–20 of 45")]
    [InlineData("show=risk", "1–5 of 5")]
    [InlineData("show=pinned&page=2", "1–1 of 1")]
    [InlineData("show=here", "No model matches")]
    public void Query_SelectsModels_AndToleratesBadValues(string query, string expected) =>
        Assert.Contains(expected, Render(_rows, query), StringComparison.Ordinal);

    [Theory]
    [InlineData("thin", false)]
    [InlineData("endangered", true)]
    [InlineData("unreachable", true)]
    public void AtRisk_MeansWhatItDoesForLs(string risk, bool isListed) => Assert.Equal(
        isListed, ListIds(Render([CreateRow(1) with { Health = Samples.Health("", risk, 2) }], "show=risk")).Any());

    [Fact]
    public void Search_ShowsOnlyTheModelsThatWereFound() =>
        Assert.Equal([$"{4:x64}"], ListIds(Render(_rows, "q=m-4", found: [$"{4:x64}"])));

    [Fact]
    public void SearchText_IsEscaped_InTheFieldAndInLinks()
    {
        var page = Render(_rows, "q=%22%3E%3Cb%3E%26sort%3Dsize");
        Assert.DoesNotContain("\"><b>", page, StringComparison.Ordinal);
        Assert.Contains("href=\"/models?q=%22%3E%3Cb%3E%26sort%3Dsize&amp;sort=name\"", page, StringComparison.Ordinal);
    }

    [Fact]
    public void SharedWarning_IsWrittenOnce_AndItsRowsReferToIt()
    {
        var page = Render([CreateRow(1, "all are full"), CreateRow(2, "all are full"), CreateRow(3, "declined")], "");
        Assert.Equal(1, Regex.Count(page, "all are full"));
        Assert.Equal(2, Regex.Count(page, "href=\"#warning-1\""));
        Assert.Contains("<p class=\"why\">No other node can take a copy: declined", page, StringComparison.Ordinal);
    }

    [Fact]
    public void AcknowledgedSingleCopy_HasNoWarning_UnlessItIsLost()
    {
        var row = CreateRow(0, "no other node") with { IsSingleCopyAccepted = true };
        Assert.Empty(row.GetWarnings());
        row.Health!.Counted = 0;
        Assert.NotEmpty(row.GetWarnings());
    }

    private static ModelRow CreateRow(int number, string stalled = "")
    {
        var health = number % 10 == 0 ? Samples.Health("", "critical", 1) : Samples.Health("", "safe", 3);
        health.WantedByNobody = stalled;
        var model = new ModelInfo { Name = $"org/m-{number}", InfoHashV2 = $"{number:x64}", State = "active" };
        (model.Licence, model.Pinned) = ("MIT", number == 7);
        return new ModelRow(model, health, null);
    }

    private static IEnumerable<string> ListIds(string page) =>
        Regex.Matches(page, "data-key=\"(\\w+)\"").Select(match => match.Groups[1].Value);

    private static string Render(ModelRow[] rows, string query, HashSet<string>? found = null) => CataloguePage.Render(
        rows, found, CatalogueQuery.Parse(new QueryCollection(QueryHelpers.ParseQuery(query))),
        DashboardActionControls.Owner, DateTimeOffset.UnixEpoch).Render().ToString();
}
