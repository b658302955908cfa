using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Sites;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Sites;

public sealed class SiteAddressTests
{
    private const string Id = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
    private static readonly string _key = SiteCatalogueCodec.GetFingerprint([1]);

    [Theory]
    [InlineData("https://example.org", "https://example.org/")]
    [InlineData("HTTP://Example.org:8080/models", "http://example.org:8080/models/")]
    [InlineData("https://example.org/a b/index.html?q=llama", "https://example.org/a%20b/")]
    [InlineData("https://example.org/a/catalogue.json", "https://example.org/a/")]
    [InlineData($"https://example.org/a/models/{Id}/", "https://example.org/a/")]
    [InlineData($"https://example.org/models/models/{Id}/index.html", "https://example.org/models/")]
    public void AnyPageOfASite_NamesItsRoot(string url, string root)
    {
        Assert.Equal(root, SiteAddress.Parse($"{url}#help").ToString());
        Assert.Equal($"{root}#key={_key}", SiteAddress.Parse($"{url}#key={_key}").ToString());
    }

    [Theory]
    [InlineData("#key=")]
    [InlineData("#key")]
    [InlineData("#key=KEYa")]
    [InlineData("#kye=KEY")]
    [InlineData("#KEY")]
    [InlineData("?key=KEY")]
    public void DamagedPin_IsRefused_NotIgnored(string suffix)
    {
        var url = "https://example.org/" + suffix.Replace("KEY", _key, StringComparison.Ordinal);

        Assert.Equal("bad-url", Assert.Throws<CommandException>(() => SiteAddress.Parse(url)).Code.ToName());
    }

    [Fact]
    public void Password_IsRefused_AndNotRepeated() => Assert.DoesNotContain(
        "hunter2", Assert.Throws<CommandException>(() => SiteAddress.Parse("https://me:hunter2@example.org/")).Message,
        StringComparison.Ordinal);
}
