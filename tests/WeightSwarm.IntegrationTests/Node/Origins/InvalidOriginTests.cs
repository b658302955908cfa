using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Origins;

/// <summary>URLs that are not allowed as a model's origin.</summary>
public sealed class InvalidOriginTests(LoneDonor donor) : IClassFixture<LoneDonor>
{
    [Theory]
    [InlineData("ftp://example.org/model/")]
    [InlineData("https://user:secret@example.org/model/")]
    [InlineData("http://192.168.1.1/model/")]
    [InlineData("https://example.org/model/?x=1")]
    public async Task Add_WithInvalidOrigin_IsRejected(string url)
    {
        var folder = ModelFolder.Create(donor.Swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB);
        var result = await donor.Swarm[0].RunAsync(
            "add", folder, "--name", "org/model", "--licence", "MIT", "--origin", url);
        Assert.True(result.ExitCode == 2, result.ToString());
        Assert.Contains("bad-origin", result.Error, StringComparison.Ordinal);
    }
}
