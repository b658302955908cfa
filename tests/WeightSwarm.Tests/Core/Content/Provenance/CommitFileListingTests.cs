using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Tests.Core.Content.Provenance;

public class CommitFileListingTests
{
    private static readonly TestRepository _selection = new TestRepository()
        .AddFile("config.json", "{}").AddFile("gguf/a.gguf", "a").AddFile("gguf/b.gguf", "b", isInModel: false)
        .AddFile("onnx/model.onnx", "o", isInModel: false).AddFile("link", "onnx", "120000", isInModel: false);

    [Theory]
    [InlineData("config.json", PresenceInCommit.Present)]
    [InlineData("gguf/b.gguf", PresenceInCommit.Present)]
    [InlineData("onnx", PresenceInCommit.Present)]
    [InlineData("none.json", PresenceInCommit.Absent)]
    [InlineData("gguf/c.gguf", PresenceInCommit.Absent)]
    [InlineData("none/a", PresenceInCommit.Absent)]
    [InlineData("config.json/a", PresenceInCommit.Absent)]
    [InlineData("onnx/model.onnx", PresenceInCommit.Unknown)]
    [InlineData("link/model.onnx", PresenceInCommit.Unknown)]
    public void GetState_ReportsOnlyWhatTheProofShows(string path, PresenceInCommit state) =>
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
        Assert.Equal(PresenceInCommit.Unknown, listing.GetState("none.json"));
        Assert.False(listing.IsCoveredBy([]));
    }

    private static CommitFileListing List(TestRepository repository) =>
        new(GitCommit.Parse(repository.BuildCommit())!.Tree, repository.BuildProof().Trees);
}
