using System.Collections.Immutable;
using System.Text.Json;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Hubs;

/// <summary>Tests which files of a commit are fetched, and the revision they get.</summary>
public class HubAddPlanTests
{
    private const string Commit = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";

    [Fact]
    public void Commit_KeepsEveryFile()
    {
        var plan = CreatePlan([]);
        Assert.Equal(Commit, plan.Revision);
        Assert.Equal([".env", ".gitattributes", "README.md", "a/m-Q4.gguf", "a/m-Q8.gguf"], GetPaths(plan));
        Assert.Empty(plan.Notes);
    }

    [Fact]
    public void SameFileSelection_HasSameRevision()
    {
        var one = CreatePlan(["*Q4*"]);
        Assert.Equal(["a/m-Q4.gguf"], GetPaths(one));
        Assert.StartsWith(Commit + "+", one.Revision, StringComparison.Ordinal);
        Assert.Equal(one.Revision, CreatePlan(["a/*Q4.gguf"]).Revision);
        Assert.NotEqual(one.Revision, CreatePlan(["*Q8*"]).Revision);
        Assert.Equal(Commit, CreatePlan(["**"]).Revision);
    }

    [Fact]
    public void PatternWithoutMatch_IsRejected() =>
        Assert.Equal("no-such-file", Assert.Throws<CommandException>(() => CreatePlan(["*Q4*", "*Q5*"])).Code.ToName());

    [Theory]
    [InlineData("mmproj-F16.gguf", "mmproj-f16.gguf")]
    [InlineData("Config.json", "config.json")]
    [InlineData("readme.md", "")]
    [InlineData("license", "LICENSE")]
    [InlineData("q4/notes.txt", "Q4/m.gguf")]
    [InlineData("m-00001-of-00002.gguf", "M-00001-of-00002.gguf M-00002-of-00002.gguf")]
    [InlineData("Icon\r", "")]
    [InlineData("images\\chart.png", "")]
    public void UnusableName_CostsOnlyItsFile_InAnyOrder(string unusable, string kept)
    {
        var others = kept.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        HubAddPlan[] plans = [CreatePlan([], [unusable, .. others]), CreatePlan([], [.. others, unusable])];
        foreach (var plan in plans)
        {
            Assert.Equal(GetPaths(CreatePlan([], others)), GetPaths(plan));
            Assert.Equal((Commit, unusable), (plan.Revision, Assert.Single(plan.Skipped).Path));
            var warning = Assert.Single(plan.Notes);
            Assert.Contains($"'{unusable.TrimEnd()}", warning, StringComparison.Ordinal);
            Assert.Equal(warning, plan.Download!.Job.Problem);
        }
    }

    [Fact]
    public void OtherSpelling_CanBeSelected()
    {
        var plan = CreatePlan(["M-Q4.gguf"], "a/M-Q4.gguf");
        Assert.Equal(["a/M-Q4.gguf"], GetPaths(plan));
        Assert.StartsWith(Commit + "+", plan.Revision, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a\\b.gguf", "*b.gguf")]
    [InlineData("README.md", "*.md")]
    public void OnlyWeightsWithAnUnusableName_OrARepeatedPath_AreRejected(string path, string pattern) => Assert.Equal(
        ErrorCode.Unsuitable, Assert.Throws<CommandException>(() => CreatePlan(["*.md", pattern], path)).Code);

    [Theory]
    [InlineData("Icon\\r", true)]
    [InlineData("../x", false)]
    [InlineData("/x", false)]
    [InlineData("", false)]
    public void Listing_IsRejectedOnlyForAPathOutsideTheRepository(string path, bool isRead)
    {
        using var json = JsonDocument.Parse($$"""[{"type": "file", "path": "{{path}}", "size": 1}]""");
        var error = Record.Exception(
            () => HubJsonParser.ReadFiles(json.RootElement, new(HubServerUrl.Public, "org/m", "")));
        Assert.Equal(isRead ? null : ErrorCode.Unsuitable, ((CommandException?)error)?.Code);
    }

    [Theory]
    [InlineData(1_000, 44L << 30, "pieces")]
    [InlineData(34_000, 1L, ".torrent")]
    public void RepositoryBeyondTheLimits_IsRejected_ButAPartOfItIsNot(int files, long bytes, string limit)
    {
        var folder = string.Concat(Enumerable.Repeat(new string('d', 230) + "/", 4));
        var model = new HubModel(
            "datasets/org/d", Commit, ["mit"], "", false,
            [.. Enumerable.Range(0, files).Select(n => new HubFile($"{folder}{n}.csv", bytes, "", ""))]);
        var choice = new HubModelReference(HubServerUrl.Public, model.Name, "");
        var error = Assert.Throws<CommandException>(() => HubAddPlan.Create(new("", new()), choice, model));
        Assert.Contains(limit, error.Message, StringComparison.Ordinal);
        var part = HubAddPlan.Create(new("", new()) { Files = ["7.csv"] }, choice, model);
        Assert.Equal("org/d.dataset", part.Name.ToString());
    }

    private static IEnumerable<string> GetPaths(HubAddPlan plan) => plan.Model.Files.Select(file => file.Path);

    private static HubAddPlan CreatePlan(string[] files, params string[] more)
    {
        string[] paths = [".env", ".gitattributes", "README.md", "a/m-Q4.gguf", "a/m-Q8.gguf", .. more];
        ImmutableArray<HubFile> all = [.. paths.Select(path => new HubFile(path, 10, "", ""))];
        return HubAddPlan.Create(
            new HubAddRequest("org/m", new()) { Files = files },
            new HubModelReference(HubServerUrl.Public, "org/m", ""),
            new HubModel("org/m", Commit, ["mit"], "", false, all));
    }
}
