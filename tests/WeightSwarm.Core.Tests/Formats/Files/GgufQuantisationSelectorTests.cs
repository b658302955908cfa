using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Tests.Formats.Files;

public sealed class GgufQuantisationSelectorTests
{
    private static readonly string[] _paths =
    [
        "README.md", "Q8_0/m-Q8_0-00002-of-00002.gguf", "Q8_0/m-Q8_0-00001-of-00002.gguf", "m-BF16.gguf",
        "m-Q4_K_M.gguf", "m-UD-Q2_K_XL.gguf", "m-Q2_K_XL.gguf", "m.IQ3_S.gguf", "mmproj-F32.gguf", "mmproj-F16.gguf",
        "m-imatrix.gguf",
    ];

    [Theory]
    [InlineData("q4_k_m", "m-Q4_K_M.gguf")]
    [InlineData("latest", "m-Q4_K_M.gguf")]
    [InlineData("m-BF16.gguf", "m-BF16.gguf")]
    [InlineData("Q2_K_XL", "m-Q2_K_XL.gguf")]
    [InlineData("UD-Q2_K_XL", "m-UD-Q2_K_XL.gguf")]
    [InlineData("Q8_0", "Q8_0/m-Q8_0-00001-of-00002.gguf Q8_0/m-Q8_0-00002-of-00002.gguf")]
    [InlineData("Q4_K", "")]
    [InlineData("Q3_S", "")]
    [InlineData("F16", "")]
    [InlineData("", "")]
    public void Select_ReturnsAllShardsOfOneModel(string tag, string expected) =>
        Assert.Equal(expected, string.Join(' ', GgufQuantisationSelector.Select(_paths, tag)));

    [Theory]
    [InlineData("F32", "mmproj-F32.gguf")]
    [InlineData("Q4_K_M", "mmproj-F16.gguf")]
    public void FindProjector_PrefersTheSamePrecision(string tag, string expected) =>
        Assert.Equal(expected, GgufQuantisationSelector.FindProjector(_paths, tag));

    [Fact]
    public void ListTags_NamesEachModel() => Assert.Equal(
        "Q8_0 BF16 Q2_K_XL Q4_K_M UD-Q2_K_XL IQ3_S", string.Join(' ', GgufQuantisationSelector.ListTags(_paths)));

    [Theory]
    [InlineData("MTP/m-Q4_0.gguf")]
    [InlineData("mtp-m-Q4_0.gguf")]
    [InlineData("m-Q4_0-MTP.gguf")]
    [InlineData("Q4_0/eagle3-m-Q4_0.gguf")]
    [InlineData("m-assistant.Q4_0.gguf")]
    [InlineData("m-DRAFT-Q4_0.gguf")]
    public void DraftHead_IsSelectedOnlyByItsName(string head)
    {
        string[] paths = [head, "z-Q8_0.gguf"];

        Assert.Empty(GgufQuantisationSelector.Select(paths, "Q4_0"));
        Assert.Equal("Q8_0", Assert.Single(GgufQuantisationSelector.ListTags(paths)));
        Assert.Equal(paths[1], Assert.Single(GgufQuantisationSelector.Select(paths, "latest")));
        Assert.Equal(head, Assert.Single(GgufQuantisationSelector.Select(paths, head)));
    }

    [Theory]
    [InlineData("m-MTP-Q4_0.gguf")]
    [InlineData("Eagle-7B-Q4_0.gguf")]
    public void ModelNamedLikeADraftHead_IsSelected(string model) => Assert.Equal(
        model, Assert.Single(GgufQuantisationSelector.Select([model, "mmproj.gguf", "MTP/Q4_0.gguf"], "Q4_0")));
}
