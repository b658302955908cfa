using System.Xml.Linq;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Sites;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.Web.Publishing;

namespace WeightSwarm.Tests.Web.Publishing;

public sealed class SiteFeedTests
{
    [Fact]
    public void Model_IsANewItem_EachTimeItBecomesAtRisk()
    {
        var (model, record) = (Create(1, "v1"), new Dictionary<string, string>());

        var first = Update("thin", 1_000_000, wasPublished: false);
        Assert.Equal($"{model.Entry.ModelId}", first!.Element("guid")!.Value);
        Assert.Null(Update(SiteListing.Unknown, 2_000_000));
        Assert.Equal($"{first}", $"{Update("thin", 3_000_000)}");
        Assert.Null(Update("safe", 4_000_000));
        var again = Update("thin", 86_400_000)!;

        Assert.Equal("Fri, 02 Jan 1970 00:00:00 GMT", again.Element("pubDate")!.Value);
        Assert.All(["guid", "title"], name => Assert.NotEqual(first.Element(name)!.Value, again.Element(name)!.Value));
        Assert.Equal($"{again}", $"{Update("thin", 99_000_000)}");

        XElement? Update(string health, long nowMs, bool wasPublished = true)
        {
            var now = model with { IsAtRisk = health == "thin", Site = model.Site with { Health = health } };
            var item = new SiteFeedItem(now, SiteFeedItems.UpdateRiskDate(now, record, _ => wasPublished, nowMs));
            return XDocument.Parse(SiteFeed.All[0].Render("n", "", [item])).Descendants("item").SingleOrDefault();
        }
    }

    [Theory]
    [InlineData("v2", "weights", 2, false)]
    [InlineData("v2", "weights", 1, true)]
    [InlineData("v2", "other", 2, true)]
    [InlineData("v2", null, 0, false)]
    [InlineData("0123456789012345678901234567890123456789", "weights", 2, true)]
    public void LaterRevision_IsLeftOut_IfItWouldOverwriteAFile(string revision, string? path, byte data, bool isKept)
    {
        var (earlier, later) = (Create(1, "v1"), Create(2, revision));

        var kept = SiteFeedItems.RemoveOverwriting(
            [later, earlier], entry => entry.Revision == "v1" ? [CreateFile("weights", 1)]
                : path is null ? null : [CreateFile(path, data)]);

        Assert.Equal(isKept ? [1L, 2L] : [1L], kept.Select(model => model.Site.AddedMs).Order());
    }

    private static ManifestFile CreateFile(string path, byte data) => new(path, 1, Hash256.Compute([data]), default);

    private static ListedModel Create(int number, string revision) => new(
        new SiteModel(SwarmFixture.Model(number, 1) with { Model = "org/m", Revision = revision }) { AddedMs = number },
        "org/m", IsAtRisk: false, IsStoredHere: false);
}
