using System.Text;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Tests.Formats.Files;
using WeightSwarm.Tests.Import.Add;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Import.Adopt;

/// <summary>Searching the cache that Hugging Face clients share.</summary>
public sealed class HubCacheSearchTests : IDisposable
{
    private const string Commit = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";
    private const string Later = "0123456789abcdef0123456789abcdef01234567";

    private static readonly byte[] _weights = WeightBytes.SmallSafetensors();
    private static readonly (string, byte[]) _card = ("README.md", "---\nlicense: mit\n---\n"u8.ToArray());

    private readonly TempFolder _folder = new();

    private string Cache => _folder.Path("hub");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Run_Snapshot_HasItsNameCommitLicenceAndHashes()
    {
        var snapshot = ToolStores.Hub(Cache, "org/m", Commit, [("sub/w.safetensors", _weights), _card]);
        var model = Assert.Single(Run().Models);
        Assert.Equal(("org/m", Commit, "MIT", snapshot), (model.Name, model.Revision, model.Licence, model.Path));
        Assert.True(model is { IsPlain: true, HasWeights: true, Missing.IsEmpty: true, Problem: "" }, model.ToString());
        Assert.Equal(
            ToolStores.Hash(_weights), model.Files.Single(file => file.Path == "sub/w.safetensors").Sha256);
    }

    [Fact]
    public void Run_PartialCommit_GetsTheSameRevisionAsAHubDownload()
    {
        ToolStores.Hub(Cache, "org/m", Commit, [("w.safetensors", _weights)], "README.md", ".gitattributes");
        var model = Assert.Single(Run().Models);
        Assert.Equal(CommitSubsetRevisionName.GetRevision(Commit, ["w.safetensors"]), model.Revision);
        Assert.Empty(model.Missing);
    }

    [Fact]
    public void Run_RevisionsSharingABlob_AreSeparateModels_MainFirst()
    {
        ToolStores.Hub(Cache, "org/m", Commit, [("w.safetensors", _weights), _card]);
        ToolStores.Hub(Cache, "org/m", Later, [("w.safetensors", _weights)]);
        Assert.Equal([Later, Commit], Run().Models.Select(model => model.Revision));
    }

    [Fact]
    public void Run_LinkToSharedBlobStore_IsFollowed()
    {
        var snapshot = ToolStores.Hub(Cache, "org/m", Commit, [("w.safetensors", _weights)]);
        var blob = Path.Combine(snapshot, "../../blobs", ToolStores.Hash(_weights));
        Directory.CreateDirectory(Path.Combine(Cache, "blobs/91"));
        File.Move(blob, Path.Combine(Cache, "blobs/91/91bf"));
        File.CreateSymbolicLink(blob, "../../blobs/91/91bf");
        var model = Assert.Single(Run().Models);
        Assert.Equal((ToolStores.Hash(_weights), _weights.Length), (model.Files[0].Sha256, model.Bytes));
    }

    [Theory]
    [InlineData("t5-small")]
    [InlineData("T5-Small")]
    [InlineData("google-t5/t5-small")]
    public void LegacyName_MeansOnlyItsCurrentName(string text)
    {
        ToolStores.Hub(Cache, "t5-small", Commit, [("w.safetensors", _weights)]);
        ToolStores.Hub(Cache, "someone/t5-small", Later, [("w.safetensors", _weights)]);
        Assert.Equal("google-t5/t5-small", Assert.Single(Run().Models, model => model.Matches(text)).Name);
    }

    [Theory]
    [InlineData("org/m:Q4_K_M")]
    [InlineData("org/m@5fa94bdc:q4_k_m")]
    public void Quantisation_SelectsItsWeightsAndTheCard(string text)
    {
        ToolStores.Hub(
            Cache, "org/m", Commit,
            [("m-Q4_K_M.gguf", GgufWriter.Small(3, false)), ("m-Q8_0.gguf", GgufWriter.Small(2, false)), _card]);
        var model = Assert.Single(Run().Models);
        Assert.True(model.Matches(text));
        Assert.False(model.Matches("org/m:Q2_K"));
        Assert.Equal(
            ["README.md", "m-Q4_K_M.gguf"],
            model.Select(text).Files.Select(file => file.Path).Order(StringComparer.Ordinal).AsEnumerable());
    }

    [Theory]
    [InlineData(Commit, false)]
    [InlineData(Later, true)]
    public void SubstituteOnMain_PutsOnlyOtherCommitsOffMain(string main, bool isOffMain)
    {
        var snapshot = ToolStores.Hub(Cache, "org/m", Commit, [("w.safetensors", _weights)]);
        ToolStores.Hub(Cache, "org/m", SubstituteCommitId.Create(main, []), [_card]);
        Assert.Equal(isOffMain, HubCache.ReadRefs(snapshot, Commit).IsOffMain);
    }

    [Fact]
    public void Run_MissingShard_IsNamed()
    {
        ToolStores.Hub(Cache, "org/m", Commit, [("model-00001-of-00002.safetensors", _weights)]);
        Assert.Equal(["model-00002-of-00002.safetensors"], Assert.Single(Run().Models).Missing.AsEnumerable());
    }

    [Fact]
    public void Run_UnfinishedDownload_IsReportedByFileName()
    {
        ToolStores.Hub(Cache, "org/m", Commit, [("w.safetensors", _weights)], "v.safetensors");
        var blob = ToolStores.Hash(Encoding.UTF8.GetBytes("v.safetensors"));
        _folder.Write($"hub/models--org--m/blobs/{blob}.0a1b2c3d.incomplete", [1]);
        Assert.Equal(["v.safetensors"], Assert.Single(Run().Models).Missing.AsEnumerable());
        // An unfinished download of another commit's file is ignored.
        File.Delete(_folder.Path($"hub/models--org--m/blobs/{blob}.0a1b2c3d.incomplete"));
        _folder.Write($"hub/models--org--m/blobs/{new string('9', 64)}.incomplete", [1]);
        Assert.Empty(Assert.Single(Run().Models).Missing);
    }

    [Fact]
    public void Run_DeletedBlob_IsReportedByLinkName()
    {
        var snapshot = ToolStores.Hub(Cache, "org/m", Commit, [("w.safetensors", _weights), _card]);
        File.Delete(Path.Combine(snapshot, "../../blobs", ToolStores.Hash(_weights)));
        Assert.Equal(["w.safetensors"], Assert.Single(Run().Models).Missing.AsEnumerable());
    }

    [Fact]
    public void Run_TokenizerAlone_HasNoWeights()
    {
        ToolStores.Hub(
            Cache, "org/m", Commit, [("tokenizer.json", "{}"u8.ToArray()), ("config.json", "{}"u8.ToArray())]);
        Assert.False(Assert.Single(Run().Models).HasWeights);
    }

    [Fact]
    public void Run_NamesWithSpacesAndNonAscii_ArePreserved()
    {
        ToolStores.Hub(_folder.Path("мои модели/hub"), "org/m", Commit, [("模型 1.safetensors", _weights)]);
        var found = LocalModelSearch.Run([new ToolCacheFolder("x", _folder.Path("мои модели"))]);
        Assert.Equal("模型 1.safetensors", Assert.Single(found.Models).Files[0].Path);
    }

    [Fact]
    public void Run_NoModels_ReturnsTheSearchedFolders()
    {
        var found = Run();
        Assert.Empty(found.Models);
        Assert.Equal((Cache, ""), (Assert.Single(found.Stores).Store.Path, found.Stores[0].Problem));
    }

    private LocalModelSearchResult Run() => LocalModelSearch.Run([new ToolCacheFolder("Hugging Face", Cache)]);
}
