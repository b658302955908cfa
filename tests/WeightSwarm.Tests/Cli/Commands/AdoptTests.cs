using Google.Protobuf;
using WeightSwarm.Tests.Formats.Files;
using WeightSwarm.Tests.Import.Add;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>The listing, prompts and sharing of <c>adopt</c>.</summary>
public sealed class AdoptTests : IDisposable
{
    private const string Commit = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";

    private readonly TempFolder _folder = new();

    /// <summary>
    /// Creates four models: one unknown to the network, one with too few copies, one safe, and one missing a shard.
    /// </summary>
    public AdoptTests()
    {
        string[] names = ["org/safe", "org/few", "a-long-organisation/with-a-model-of-a-very-long-name-70B"];
        foreach (var name in names) WriteCachedModel(name, "w.safetensors");
        WriteCachedModel("org/torn", "model-00001-of-00002.safetensors");
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Scan_ListsMostNeededFirst_AndSharesNothing()
    {
        var (result, requests) = await RunAsync(null, "adopt", "--scan");
        Assert.Equal((0, ""), (result.Code, result.Error));
        Assert.IsType<SurveyRequest>(Assert.Single(requests));
        string[] words = ["nobody has it", "1 of 3 copies", "safe", "is missing model-00002-of-00002.safetensors"];
        var text = string.Join(' ', result.Out.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        var positions = words.Select(word => text.IndexOf(word, StringComparison.Ordinal)).ToList();
        Assert.DoesNotContain(-1, positions);
        Assert.Equal(positions.Order(), positions);
    }

    [Fact]
    public async Task Scan_WithoutModels_NeedsNoDaemonAndListsSearchedFolders()
    {
        var run = new CliRun { Variables = { ["HF_HUB_CACHE"] = _folder.Path("empty") } };
        var result = await run.RunAsync(["adopt", "--scan"]);
        Assert.Equal(0, result.Code);
        Assert.Contains("No models found; searched", result.Out, StringComparison.Ordinal);
        var text = result.Out.Replace("\n  ", "", StringComparison.Ordinal);
        Assert.Contains(_folder.Path("empty"), text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("all\n", 2)]
    [InlineData("2\n", 1)]
    [InlineData("1-2\n", 2)]
    [InlineData("\n", 0)]
    public async Task Adopt_OnTerminal_SharesSelectedModels(string answer, int shared)
    {
        var (result, requests) = await RunAsync(answer, "adopt");
        Assert.Equal(0, result.Code);
        Assert.Contains("anyone on the internet", result.Error, StringComparison.Ordinal);
        Assert.Equal(shared, requests.OfType<AdoptRequest>().Count());
    }

    [Theory]
    [InlineData("5\n")]
    [InlineData("what\n")]
    public async Task Adopt_InvalidSelection_SharesNothing(string answer)
    {
        var (result, requests) = await RunAsync(answer, "adopt");
        Assert.Equal(2, result.Code);
        Assert.Empty(requests.OfType<AdoptRequest>());
    }

    [Theory]
    [InlineData(2, "adopt", "--yes")]
    [InlineData(1, "adopt", "org/safe")]
    [InlineData(1, "adopt", "few", "--licence", "MIT")]
    public async Task Adopt_InScript_SharesNamedOrAllNeededModels(int shared, params string[] args)
    {
        var (result, requests) = await RunAsync(null, args);
        Assert.Equal(0, result.Code);
        Assert.Equal(shared, requests.OfType<AdoptRequest>().Count());
    }

    [Theory]
    [InlineData(2, "--yes", "adopt")]
    [InlineData(3, "org/other", "adopt", "org/other")]
    [InlineData(6, "model-00002-of-00002", "adopt", "org/torn")]
    public async Task Adopt_UnshareableModel_ReportsReason(int code, string word, params string[] args)
    {
        var (result, requests) = await RunAsync(null, args);
        Assert.Equal(code, result.Code);
        Assert.Contains(word, result.Error, StringComparison.Ordinal);
        Assert.Empty(requests.OfType<AdoptRequest>());
    }

    [Theory]
    [InlineData(null, "adopt", "--yes")]
    [InlineData("all\n", "adopt")]
    [InlineData(null, "adopt", "--yes", "--json")]
    public async Task Adopt_WithoutNames_NamesTheBrokenModelThatItLeavesOut(string? answer, params string[] args)
    {
        var (result, requests) = await RunAsync(answer, args);
        Assert.Equal((0, 2), (result.Code, requests.OfType<AdoptRequest>().Count()));
        var report = args.Contains("--json") ? result.Out : result.Error;
        Assert.Contains("org/torn", report, StringComparison.Ordinal);
        Assert.Contains("is missing model-00002-of-00002.safetensors", report, StringComparison.Ordinal);
    }

    private void WriteCachedModel(string name, string file) =>
        ToolStores.Hub(_folder.Path("hub"), name, Commit, [
            (file, WeightBytes.SmallSafetensors()), ("README.md", "---\nlicense: mit\n---\n"u8.ToArray())]);

    private async Task<(CliResult Result, List<IMessage> Requests)> RunAsync(string? answers, params string[] args)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.GetStatus = model => new(model.Name switch
        {
            "org/few" => new StandingInfo { Standing = "few", Copies = 1, TargetCopies = 3, Model = "org/few" },
            "org/safe" => new StandingInfo { Standing = "safe", Copies = 3, TargetCopies = 3, Model = "org/safe" },
            _ => new StandingInfo { Standing = "missing" },
        })
        { IsPublic = true };
        daemon.ReplyWith(new AddEvent { Result = new AddResult { Model = Samples.Model() } });
        var run = new CliRun
        {
            IsTerminal = answers is not null,
            Answers = answers,
            Variables = { ["HF_HUB_CACHE"] = _folder.Path("hub") },
        };
        return (await daemon.RunAsync(run, args), daemon.Control.Requests);
    }
}
