using WeightSwarm.Export.Endpoint;

namespace WeightSwarm.Tests.Export.Endpoint;

public class HubRequestPathTests
{
    [Theory]
    [InlineData("/org/model/resolve/main/a%20b/c.json?download=true", "resolve", "org/model", "main", "a b/c.json")]
    [InlineData("/gpt2/raw/refs%2Fpr%2F1/config.json", "raw", "gpt2", "refs/pr/1", "config.json")]
    [InlineData("/gpt2/raw/refs/pr/1/a/config.json", "raw", "gpt2", "refs/pr/1", "a/config.json")]
    [InlineData("/api/models/org/model", "", "org/model", "", "")]
    [InlineData("/api/models/gpt2", "", "gpt2", "", "")]
    [InlineData("/api/models/org/tree/tree/main/a%2Fb", "tree", "org/tree", "main", "a/b")]
    [InlineData("/api/models/org/model/refs?include_prs=1", "refs", "org/model", "", "")]
    [InlineData("/api/models/gpt2/revision/main", "revision", "gpt2", "main", "")]
    [InlineData("/api/datasets/org/data", "", "datasets/org/data", "", "")]
    [InlineData("/datasets/org/data/resolve/main/x", "resolve", "datasets/org/data", "main", "x")]
    public void Parse_ModelUrl_ReturnsItsFields(
        string target, string operation, string model, string revision, string path) =>
        Assert.Equal(new HubRequestPath(operation, model, revision, path), Parse(target));

    [Theory]
    [InlineData("/")]
    [InlineData("/org/model")]
    [InlineData("/org/model/resolve")]
    [InlineData("/api/models")]
    [InlineData("/api/models/")]
    [InlineData("/api/spaces/org/app")]
    [InlineData("/spaces/org/app/resolve/main/x")]
    public void Parse_OtherUrl_ReturnsNull(string target) => Assert.Null(Parse(target));

    private static HubRequestPath? Parse(string target) =>
        HubRequestPath.Parse(HubRequestPath.GetSegments(target));
}
