using System.Text;
using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Tests.Formats.Metadata;

public sealed class ModelCardTests
{
    private const string Card =
        "---\nlanguage: en\nlicense: apache-2.0\ntags:\n- text\n---\n# A model\nlicense: none\n";

    [Fact]
    public void Read_AnyEncodingAndLineEnding_FindsLicence()
    {
        var windows = Card.ReplaceLineEndings("\r\n");
        Encoding[] encodings =
            [new UTF8Encoding(false), new UTF8Encoding(true), Encoding.Unicode, Encoding.BigEndianUnicode];
        foreach (var encoding in encodings)
            foreach (var text in new[] { Card, windows, "\n" + Card })
            {
                var card = ModelCard.Read([.. encoding.GetPreamble(), .. encoding.GetBytes(text)])!;
                Assert.Equal("apache-2.0", Assert.Single(card.Licences));
            }
    }

    [Theory]
    [InlineData("license: mit", "mit", "")]
    [InlineData("License : 'mit'  # as is", "mit", "")]
    [InlineData("license: \"openrail++\"", "openrail++", "")]
    [InlineData("license:\n- mit\n- apache-2.0\ntags: x", "mit|apache-2.0", "")]
    [InlineData("license:\n  - mit", "mit", "")]
    [InlineData("license: [mit, \"apache-2.0\"]", "mit|apache-2.0", "")]
    [InlineData("license: >-\n  mit\ntags: x", "mit", "")]
    [InlineData("license: other\nlicense_name: acme # ours", "other", "acme")]
    [InlineData("model-index:\n- name: x\n  license: gpl\nlicense: mit", "mit", "")]
    [InlineData("license: [apache-2.0,\n  cc-by-nc-4.0]", "apache-2.0|cc-by-nc-4.0", "")]
    [InlineData("license:\n- mit\n# the data\n- cc-by-nc-4.0", "mit|cc-by-nc-4.0", "")]
    [InlineData("a: &a [*a]\nb:\n  ? *a\n  : 1\nlicense: mit", "mit", "")]
    [InlineData("license:", "", "")]
    [InlineData("license: null", "", "")]
    [InlineData("tags: x", "", "")]
    public void Read_FrontMatter_GivesItsLicence(string frontMatter, string licences, string name)
    {
        var card = ModelCard.Read(Encoding.UTF8.GetBytes($"---\n{frontMatter}\n---\nText"))!;
        Assert.Equal(licences, string.Join('|', card.Licences));
        Assert.Equal(name, card.LicenceName);
    }

    [Fact]
    public void Read_LongFrontMatter_GivesItsLicence_UpToTheLimit()
    {
        static byte[] Create(int results) => Encoding.UTF8.GetBytes(
            $"---\nresults:\n{string.Concat(Enumerable.Repeat("- value: 41.5\n", results))}license: mit\n---\n");

        Assert.Equal("mit", Assert.Single(ModelCard.Read(Create(50_000))!.Licences));
        Assert.Equal("its front matter exceeds 4 MiB", ModelCard.Read(Create(400_000)[..ModelCard.MaxBytes])!.Problem);
    }

    [Theory]
    [InlineData("broken: [\n\t- : :", 1)]
    [InlineData("license: cc-by-nc-4.0", 1)]
    [InlineData("[", 100_000)]
    public void Read_InvalidFrontMatter_HasNoLicence_AndMayBeGated(string text, int times)
    {
        var invalid = (times > 1 ? "a: " : "") + string.Concat(Enumerable.Repeat(text, times));

        var card = ModelCard.Read(Encoding.UTF8.GetBytes($"---\nlicense: mit\n{invalid}\n---\n"))!;

        Assert.Equal((0, true), (card.Licences.Length, card.IsGated));
        Assert.EndsWith("of its front matter is not valid YAML", card.Problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("---\nText between two rules.\n---\n")]
    [InlineData("# A model\n\nlicense: mit\n")]
    [InlineData("---\nlicense: mit\n")]
    public void Read_WithoutFrontMatter_ReturnsNull(string text) =>
        Assert.Null(ModelCard.Read(Encoding.UTF8.GetBytes(text)));
}
