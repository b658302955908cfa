using System.Text.Json;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Import.Hubs;

namespace WeightSwarm.Tests.Import.Adopt;

public sealed class PublicModelLookupTests
{
    [Theory]
    [InlineData("renamed.gguf", 10, "aa", true)]
    [InlineData("m.gguf", 10, "", true)]
    [InlineData("m.gguf", 10, "bb", false)]
    [InlineData("m.gguf", 11, "", false)]
    [InlineData("config.json", 2, "cc", true)]
    [InlineData("notes.txt", 2, "", false)]
    public void Prediction_GoesByHash_OrElseByPathAndSize(string path, long bytes, string sha256, bool isListed)
    {
        HubFile[] listed = [new("m.gguf", 10, "aa", ""), new("config.json", 2, "", "id")];
        var unlisted = PublicModelLookup.FindUnlisted(Create(new(path, "", bytes, sha256)), listed, isHashed: false);
        Assert.Equal(isListed ? null : path, unlisted);
    }

    [Theory]
    [InlineData("""{"config": {"digest": "sha256:cc"}, "layers": [{"digest": "sha256:aa"}]}""", true)]
    [InlineData("""{"layers": [{"digest": "sha256:bb"}, 7, {}]}""", false)]
    [InlineData("[]", false)]
    public void OllamaLayer_IsListedByItsDigest(string manifest, bool isListed)
    {
        using var json = JsonDocument.Parse(manifest);
        var listed = PublicModelLookup.ReadOllamaManifest(json.RootElement);
        var unlisted = PublicModelLookup.FindUnlisted(Create(new("model.gguf", "", 10, "aa")), listed, isHashed: true);
        Assert.Equal(isListed, unlisted is null);
    }

    private static DiscoveredModel Create(DiscoveredModelFile file) =>
        new() { Store = new("", "/"), Name = "org/m", Path = "/m", Files = [file] };
}
