using WeightSwarm.Import.Hubs;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Adding;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Tests.Web.Dashboard;

/// <summary>The page that confirms an addition warns about a dependency as it does about the model.</summary>
public sealed class DependencyPreviewTests
{
    [Theory]
    [InlineData("")]
    [InlineData("lab/adapter@abc")]
    public void Page_HasTheDependencysNotes_AndSaysWhoCanFetchIt(string alike)
    {
        var needed = new PreviewInfo { Reference = "big/base", Licence = "MIT", Notes = { "a <shard> is missing" } };
        var repository = new HubModel("lab/adapter", "abc", [], "", IsGated: false, []);
        var selection = new RepositorySelection(repository, [], new())
        {
            Preview = new()
            {
                Models = { new PreviewInfo { Name = "lab/adapter", Alike = alike } },
                Needed = new() { Models = { needed } },
            },
        };

        var page = AddModelPreviewPage.Render(selection, FormValues.None).Main.ToString();

        Assert.Contains("A &lt;shard&gt; is missing", page, StringComparison.Ordinal);
        Assert.Contains("anyone on the internet can fetch", page, StringComparison.Ordinal);
    }
}
