using System.Collections.Immutable;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Tests.Node.Networking.HuggingFace;

/// <summary>Tests which files of a commit are fetched, and the revision they get.</summary>
public class HubPlanTests
{
    private const string Commit = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";

    [Fact]
    public void Commit_IsTakenAsAFolderWouldBe()
    {
        var plan = PlanOf([]);
        Assert.Equal(Commit, plan.Revision);
        Assert.Equal([".gitattributes", "README.md", "a/m-Q4.gguf", "a/m-Q8.gguf"], Paths(plan));
        Assert.Contains(plan.Notes, note => note.Contains(".env", StringComparison.Ordinal));
    }

    [Fact]
    public void Choice_OfTheSameFiles_HasTheSameRevision()
    {
        var one = PlanOf(["*Q4*"]);
        Assert.Equal(["a/m-Q4.gguf"], Paths(one));
        Assert.StartsWith(Commit + "+", one.Revision, StringComparison.Ordinal);
        Assert.Equal(one.Revision, PlanOf(["a/*Q4.gguf"]).Revision);
        Assert.NotEqual(one.Revision, PlanOf(["*Q8*"]).Revision);
        Assert.Equal(Commit, PlanOf(["**"]).Revision);
    }

    [Fact]
    public void Pattern_ThatNamesNothing_IsRefused() =>
        Assert.Equal("no-such-file", Assert.Throws<ControlException>(() => PlanOf(["*Q4*", "*Q5*"])).Code);

    [Fact]
    public void Names_ThatManyDisksTakeForOne_AreRefused() => Assert.Equal(
        "unsuitable", Assert.Throws<ControlException>(() => PlanOf([], "a/M-q4.gguf")).Code);

    private static IEnumerable<string> Paths(HubPlan plan) => plan.Model.Files.Select(file => file.Path);

    private static HubPlan PlanOf(string[] files, params string[] more)
    {
        string[] paths = [".env", ".gitattributes", "README.md", "a/m-Q4.gguf", "a/m-Q8.gguf", .. more];
        ImmutableArray<HubFile> all = [.. paths.Select(path => new HubFile(path, 10, "", ""))];
        return HubPlan.Create(
            new HubAddRequest("org/m", "", "", "", files, "", 0, false, ""),
            new HubModelReference(Hub.Public, "org/m", ""), new HubModel("org/m", Commit, ["mit"], "", false, all));
    }
}
