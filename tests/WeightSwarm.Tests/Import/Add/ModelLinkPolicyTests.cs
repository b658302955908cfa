using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Add;

public sealed class ModelLinkPolicyTests : IDisposable
{
    private const string Hash = "0123456789abcdef0123456789abcdef01234567";
    private const string Repository = "hub/models--org--m", Snapshot = $"{Repository}/snapshots/{Hash}";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("m", "letter")]
    [InlineData("m", "m2/letter")]
    [InlineData("m", "m/.env")]
    [InlineData("m", "m/.git/config")]
    [InlineData("m", "m/.cache/hop letter")]
    [InlineData("m", "blobs/letter")]
    [InlineData("m", $"{Repository}/blobs/{Hash}")]
    [InlineData(Snapshot, $"hub/models--org--private/blobs/{Hash}")]
    [InlineData(Snapshot, $"{Repository}/blobs/{Hash} letter")]
    [InlineData(Snapshot, $"hub/blobs/01/{Hash}")]
    public void LinkOutOfTheModel_IsFollowedOnlyIfNamed(string model, string chain)
    {
        CreateModel(model, chain);
        AssertRejected(model);
        Assert.Equal(["w"], Plan(model, exclude: ["notes"]).Paths);
        Assert.Equal(["notes", "w"], Plan(model, include: ["notes"]).Paths);
        Assert.Equal(["notes"], Plan($"{model}/notes").Paths);
    }

    [Theory]
    [InlineData("m", "m/sub/other")]
    [InlineData("m", "m/.git/annex/objects/a")]
    [InlineData("org/m", $"{Repository}/blobs/{Hash}")]
    [InlineData(Snapshot, $"{Repository}/blobs/{Hash}")]
    [InlineData(Snapshot, $"{Repository}/blobs/{Hash} disk/{Hash}")]
    [InlineData(Snapshot, $"{Repository}/blobs/{Hash} hub/blobs/91/91bf")]
    public void LinkIntoTheModelOrItsCache_IsFollowed(string model, string chain)
    {
        CreateModel(model, chain);
        Assert.Contains("notes", Plan(model).Paths);
    }

    [Fact]
    public void NamedFolderLink_DoesNotCoverTheLinksInIt()
    {
        CreateModel("other", "letter");
        Link("m/unet", "other");
        AssertRejected("m");
        AssertRejected("m", "unet");
        Assert.Equal(["unet/notes", "unet/w"], Plan("m", ["unet", "unet/notes"]).Paths);
    }

    [Fact]
    public void CacheFolders_ThatLinkElsewhere_AreNotFollowed()
    {
        _folder.Write("documents/letter", [1]);
        Link($"{Repository}/blobs", "documents");
        Link($"{Snapshot}/notes", $"{Repository}/blobs/letter");
        AssertRejected(Repository);
        Link($"hub/models--org--n/snapshots/{Hash}", "documents");
        Assert.Throws<CommandException>(() => Plan("hub/models--org--n"));
    }

    [Fact]
    public void Adopt_SharesNoLinkedFileUnasked()
    {
        CreateModel("store/org--m", "letter");
        _folder.Write("store/org--m/m.gguf", [1]);
        Link("store/loose.gguf", "letter");
        var models = ModelFolderSearch.FindModels(new("folder", _folder.Path("store")), default).ToList();
        Assert.Contains("outside its folder", models[0].PrivateReason, StringComparison.Ordinal);
        Assert.Contains("--exclude notes", models[1].Problem, StringComparison.Ordinal);
    }

    private void CreateModel(string model, string chain)
    {
        string[] paths = [$"{model}/notes", .. chain.Split(' ')];
        _folder.Write($"{model}/w", [1]);
        _folder.Write(paths[^1], [2]);
        foreach (var (link, target) in paths.Zip(paths[1..])) Link(link, target);
    }

    private void Link(string link, string target)
    {
        var parent = Directory.CreateDirectory(Path.GetDirectoryName(_folder.Path(link))!).FullName;
        File.CreateSymbolicLink(_folder.Path(link), Path.GetRelativePath(parent, _folder.Path(target)));
    }

    private void AssertRejected(string model, params string[] include) =>
        Assert.Equal("outside-link", Assert.Throws<CommandException>(() => Plan(model, include)).Code.ToName());

    private AddModelPlan Plan(string model, string[]? include = null, string[]? exclude = null) => AddModelPlan.Create(
        new(_folder.Path(model), new() { Exclude = exclude ?? [], Include = include ?? [] }), default);
}
