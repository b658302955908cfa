using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Import.Hubs;

/// <summary>Tests the names that people copy from model pages and other tools. No requests are made.</summary>
public sealed class PastedModelNameTests
{
    private const string Mirror = "https://mirror.example/hf";
    private const string Shards = "m-Q8_0-00001-of-00002.gguf m-Q8_0-00002-of-00002.gguf";

    private static readonly HubModel _model = new(
        "org/m", new string('a', 40), ["mit"], "", false,
        [.. $"LICENSE README.md m-Q4_K.gguf m-Q4_K_M.gguf {Shards} mmproj-F16.gguf".Split(' ')
            .Select(path => new HubFile(path, 10, "", ""))]);

    [Theory]
    [InlineData("gpt2", "gpt2", "", "")]
    [InlineData("https://huggingface.co/gpt2/tree/v1", "gpt2", "v1", "")]
    [InlineData("org/m:Q4_K_M", "org/m", "", "Q4_K_M")]
    [InlineData("hf.co/org/m:Q4_K_M", "org/m", "", "Q4_K_M")]
    [InlineData("org/m@v1:Q4_K_M", "org/m", "v1", "Q4_K_M")]
    [InlineData("org/m@refs%2Fpr%2F4", "org/m", "refs/pr/4", "")]
    [InlineData("hf:org/m@refs/pr/4", "org/m", "refs/pr/4", "")]
    [InlineData(Mirror + "/org/m/tree/v1", "org/m", "v1", "")]
    public void Name_IsLookedUpOnTheEndpoint(string text, string model, string revision, string tag)
    {
        var parsed = Parse(text);

        Assert.True(HubReferenceDetector.IsModelReference(text));
        Assert.Equal(
            (Mirror, model, revision, tag), (parsed.Hub.ToString(), parsed.Model, parsed.Revision, parsed.Tag));
    }

    [Theory]
    [InlineData("org/m:")]
    [InlineData("org/m@v1:")]
    [InlineData("hf.co/org/m:")]
    public void EmptyQuantisation_IsRejected(string text)
    {
        Assert.True(HubReferenceDetector.IsModelReference(text));
        Assert.Contains(
            "no quantisation", Assert.Throws<CommandException>(() => Parse(text)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("model.gguf")]
    [InlineData("folder/")]
    [InlineData("./gpt2")]
    [InlineData("my model")]
    public void Path_IsNotAModelName(string text) => Assert.False(HubReferenceDetector.IsModelReference(text));

    [Theory]
    [InlineData("org/m:q4_k", "", "LICENSE README.md m-Q4_K.gguf mmproj-F16.gguf")]
    [InlineData("hf.co/org/m/blob/main/m-Q8_0-00002-of-00002.gguf", "", "LICENSE README.md " + Shards)]
    [InlineData("org/m", "*Q4_K_M*", "m-Q4_K_M.gguf")]
    public void FileSelection_IncludesDocuments_UnlessMadeByPatterns(string text, string pattern, string expected) =>
        Assert.Equal(expected, string.Join(' ', CreatePlan(text, pattern).Model.Files.Select(file => file.Path)));

    [Fact]
    public void UnknownQuantisation_ListsTheOthers() => Assert.Contains(
        "it has Q4_K, Q4_K_M, Q8_0", Assert.Throws<CommandException>(() => CreatePlan("org/m:Q5_0", "")).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Download_ResumesUnderAnotherTag()
    {
        using var temp = new TempFolder();
        var folder = new ModelDownloadFolder(temp.At("download"));
        folder.Prepare(_model);
        File.WriteAllText(folder.Ranges, "0 0\n");

        folder.Prepare(_model with { Aliases = ModelAliases.Create([new GitRef("v1", true, 5)], ["was/m"]) });

        Assert.True(File.Exists(folder.Ranges));
        Assert.Equal(new GitRef("v1", true, 5), Assert.Single(folder.ReadModel()!.Aliases!.Refs));
    }

    private static HubModelReference Parse(string text) =>
        HubModelReference.Parse(text, "", Mirror, new DaemonOptions { StateFolder = "/nowhere" }, 6892);

    private static HubAddPlan CreatePlan(string text, string pattern) => HubAddPlan.Create(
        new HubAddRequest(text, new()) { Files = pattern.Length > 0 ? [pattern] : [] }, Parse(text),
        _model);
}
