using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Content.Models;

/// <summary>Tests how the selections of one repository are told apart, found and put together.</summary>
public sealed class ModelLabelsTests
{
    private readonly List<(CatalogueEntry Entry, Manifest Files)> _catalogue = [];

    private List<CatalogueEntry> Entries => _catalogue.ConvertAll(one => one.Entry);

    [Theory]
    [InlineData("m-Q8_0.gguf mmproj-F16.gguf", "Q8_0")]
    [InlineData("m-Q4_K_M.gguf m-Q4_K_S.gguf", "Q4_K_M+Q4_K_S")]
    [InlineData("split_files/vae/wan_2.1_vae.safetensors", "wan_2.1_vae")]
    [InlineData("unet/diffusion_pytorch_model.safetensors", "unet")]
    [InlineData("model-00001-of-00002.safetensors model-00002-of-00002.safetensors", "model.safetensors")]
    [InlineData("config.json", "")]
    [InlineData("$(x).safetensors", "")]
    [InlineData("latest.safetensors", "")]
    public void Selection_NamesTheWeights_AndSurvivesEncoding(string files, string expected) =>
        Assert.Equal(expected, CatalogueEntryCodec.Map(CatalogueEntryCodec.Map(Add(files))).Selection);

    [Theory]
    [InlineData(ModelFileSetCompleteness.Commit, "m-Q8_0.gguf", "")]
    [InlineData(ModelFileSetCompleteness.Unconfirmed, "m-Q8_0.gguf", "Q8_0")]
    [InlineData(ModelFileSetCompleteness.Unconfirmed, "model.safetensors", "")]
    public void Selection_IsRecorded_OnlyIfWeightsAreLeftOut(
        ModelFileSetCompleteness extent, string files, string expected) =>
        Assert.Equal(expected, ModelLabels.DescribeWeights(CreateManifest(files), extent));

    [Fact]
    public void OnlyEntryOfAName_HasNoLabel()
    {
        var only = Add("m-Q8_0.gguf");

        Assert.Equal("lab/m", new ModelLabels(Entries).GetLabel(only));
    }

    [Fact]
    public void EveryLabel_IsDifferent_AndMeansOnlyItsEntry()
    {
        Add("earlier.safetensors", commit: 'a');
        foreach (var files in new[] { "m-Q4_K_M.gguf", "m-Q8_0.gguf", "vae.safetensors", "vae-F16.gguf" }) Add(files);
        foreach (var files in new[] { "high/dit.safetensors", "low/dit.safetensors" }) Add(files);
        // Version 0.7 recorded no selection.
        _catalogue[1] = (_catalogue[1].Entry with { Selection = "" }, _catalogue[1].Files);

        var labels = Entries.ConvertAll(new ModelLabels(Entries).GetLabel);

        Assert.Equal(
            "earlier 02020202 Q8_0 vae F16 06060606 07070707".Split(' ').Select(one => $"lab/m:{one}"), labels);
        foreach (var (label, entry) in labels.Zip(Entries))
        {
            var name = Resolve(label);
            Assert.Equal([entry.FirstCommit], name.Matches);
            Assert.Equal([entry.FirstCommit], name.Covered);
            Assert.False(name.IsPart);
        }
    }

    [Theory]
    [InlineData("Q4_K_M", 0)]
    [InlineData("lab q8_0", 2)]
    [InlineData("encoder", 3)]
    public void Search_FindsOnlyTheSelection(string text, int expected)
    {
        foreach (var files in new[] { "m-Q4_K_M.gguf", "m-Q4_K_S.gguf", "m-Q8_0.gguf", "t5_encoder.ckpt" }) Add(files);

        var found = CatalogueFuzzySearch.Find(text, Entries);

        Assert.Equal([Entries[expected]], found.Best.Concat(found.Others));
    }

    [Theory]
    [InlineData("", "README.md a.ckpt b.ckpt c.pth old.ckpt")]
    [InlineData("a.* *.pth", "a.ckpt c.pth")]
    [InlineData("README.md b.* c.*", "README.md b.ckpt c.pth")]
    public void Name_CoversEachFileOfItsSelectionsOnce(string patterns, string expected)
    {
        Add("old.ckpt", commit: 'a');
        foreach (var files in new[] { "a.ckpt", "b.ckpt", "c.pth" }) Add(files);

        var name = Resolve("lab/m", patterns);

        Assert.Empty(name.Rivals);
        Assert.All(name.Others, other => Assert.True(other.IsSelection));
        var own = FindManifest(name.Commit!).Files
            .Where(file => name.Files.IsEmpty || name.Files.Any(glob => glob.Matches(file.Path)));
        var paths = own.Concat(name.Others.SelectMany(other => other.Files)).Select(file => file.Path);
        Assert.Equal(expected, string.Join(' ', paths.Order(StringComparer.Ordinal)));
    }

    [Fact]
    public void WeightsThatAWholeCommitRemoved_AreNoSelectionOfIt()
    {
        Add("old.ckpt", commit: 'a');
        var whole = Add("new.ckpt") with { Completeness = ModelFileSetCompleteness.Commit, Revision = new('b', 40) };
        _catalogue[1] = (whole, _catalogue[1].Files);

        Assert.False(Assert.Single(Resolve("lab/m").Others).IsSelection);
        Assert.Equal("lab/m", new ModelLabels(Entries).GetLabel(whole));
    }

    private static Manifest CreateManifest(string files) => Manifest.FromFiles(
        $"README.md {files}".Split(' ').Select(path => new ManifestFile(path, 1, default, default)));

    private CatalogueEntry Add(string files, char commit = 'b')
    {
        var (manifest, id) = (CreateManifest(files), (byte)(_catalogue.Count + 1));
        var entry = NamedEntry.Create("lab/m", $"{new string(commit, 40)}+{id:x8}", id) with
        {
            Completeness = ModelFileSetCompleteness.Selection,
            Selection = ModelLabels.DescribeWeights(manifest, ModelFileSetCompleteness.Selection),
            Aliases = ModelAliases.Create([new(GitRef.Main, IsTag: false, SeenMs: commit)], []),
        };
        _catalogue.Add((entry, manifest));
        return entry;
    }

    private Manifest FindManifest(ModelCommit commit) => _catalogue.Single(one => one.Entry == commit.Entry).Files;

    private ResolvedName Resolve(string text, string patterns = "") => ModelReferenceResolver.Resolve(
        text, new(Entries.ListCommits()) { FindManifest = FindManifest },
        [.. patterns.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(one => FileGlob.ParseArgument(one)!)]);
}
