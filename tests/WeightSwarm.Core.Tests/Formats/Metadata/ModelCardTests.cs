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
                foreach (var preamble in new[] { encoding.GetPreamble(), [] })
                {
                    var card = ModelCard.Read([.. preamble, .. encoding.GetBytes(text)])!;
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
    [InlineData("broken: [\n\t- : :\nlicense: mit", "mit", "")]
    [InlineData("license:", "", "")]
    [InlineData("license: null", "", "")]
    [InlineData("tags: x", "", "")]
    public void Read_FrontMatter_GivesItsLicence(string frontMatter, string licences, string name)
    {
        var card = ModelCard.Read(Encoding.UTF8.GetBytes($"---\n{frontMatter}\n---\nText"))!;
        Assert.Equal(licences, string.Join('|', card.Licences));
        Assert.Equal(name, card.LicenceName);
    }

    [Theory]
    [InlineData("")]
    [InlineData("# A model\n\nlicense: mit\n")]
    [InlineData("---\nlicense: mit\n")]
    public void Read_WithoutFrontMatter_ReturnsNull(string text) =>
        Assert.Null(ModelCard.Read(Encoding.UTF8.GetBytes(text)));
}
