using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Tests.Core.Content.Provenance;

public class CommitFileListingTests
{
    private static readonly TestRepository _selection = new TestRepository()
        .AddFile("config.json", "{}").AddFile("gguf/a.gguf", "a").AddFile("gguf/b.gguf", "b", isInModel: false)
        .AddFile("onnx/model.onnx", "o", isInModel: false).AddFile("link", "onnx", "120000", isInModel: false);

    [Theory]
    [InlineData("config.json", PathExistence.Present)]
    [InlineData("gguf/b.gguf", PathExistence.Present)]
    [InlineData("onnx", PathExistence.Present)]
    [InlineData("none.json", PathExistence.Absent)]
    [InlineData("gguf/c.gguf", PathExistence.Absent)]
    [InlineData("none/a", PathExistence.Absent)]
    [InlineData("config.json/a", PathExistence.Absent)]
    [InlineData("onnx/model.onnx", PathExistence.Unknown)]
    [InlineData("link/model.onnx", PathExistence.Unknown)]
    public void GetState_ReportsOnlyWhatTheProofShows(string path, PathExistence state) =>
        Assert.Equal(state, List(_selection).GetState(path));

    [Fact]
    public void IsCoveredBy_RequiresEveryFileOfEveryFolder()
    {
        var listing = List(new TestRepository().AddFile("a", "1").AddFile("d/e/b", "2").AddFile("d/e/c", "3"));
        Assert.True(listing.IsCoveredBy(["a", "d/e/b", "d/e/c"]));
        Assert.False(listing.IsCoveredBy(["a", "d/e/b"]));
        Assert.False(listing.IsCoveredBy(["a"]));
    }

    [Fact]
    public void ForeignOrDamagedTrees_ProveNothing()
    {
        var listing = new CommitFileListing(new string('a', 40), [.. _selection.BuildProof().Trees, new byte[] { 1 }]);
        Assert.Equal(PathExistence.Unknown, listing.GetState("none.json"));
        Assert.False(listing.IsCoveredBy([]));
    }

    private static CommitFileListing List(TestRepository repository) =>
        new(GitCommit.Parse(repository.BuildCommit())!.Tree, repository.BuildProof().Trees);
}
