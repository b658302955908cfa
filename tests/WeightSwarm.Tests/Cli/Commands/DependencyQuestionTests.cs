using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>The question about a dependency follows the same preview as the question about any other model.</summary>
public class DependencyQuestionTests
{
    private const string Adapter = "org/adapter", Terms = "served only to those who accept its terms";

    [Theory]
    [InlineData(Adapter, 1)]
    [InlineData(Adapter, 3)]
    [InlineData("/dev", 1)]
    public async Task Question_FollowsTheNotes(string source, int dependencies)
    {
        var shown = await AskAsync(source, CreatePreview(source, dependencies));

        Assert.Contains(Terms, shown, StringComparison.Ordinal);
        Assert.Contains("a shard is missing", shown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Question_FollowsTheFiles() =>
        Assert.Contains("pytorch_model.bin", await AskAsync(Adapter, CreatePreview(Adapter)), StringComparison.Ordinal);

    [Fact]
    public async Task Limits_ApplyToTheModelAndItsDependenciesTogether()
    {
        var preview = CreatePreview(Adapter);
        (preview.FreeBytes, preview.BudgetBytes, preview.ProposalsLeft) = (700, 800, 1);

        var shown = await AskAsync(Adapter, preview);

        Assert.Contains("of donated space is free", shown, StringComparison.Ordinal);
        Assert.Contains("of this curator's budget is left", shown, StringComparison.Ordinal);
        Assert.Contains("may propose only 1 more", shown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task OnlyQuestion_AboutACataloguedModelsBase_SaysWhoCanFetchIt()
    {
        var preview = CreatePreview(Adapter);
        preview.Models[0].Alike = $"{Adapter}@abc";

        Assert.Contains("anyone on the internet", await AskAsync(Adapter, preview), StringComparison.Ordinal);
    }

    /// <summary>Returns what is printed before the question about the dependencies, as one line.</summary>
    private static async Task<string> AskAsync(string source, PreviewReply preview)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.OnPreview = _ => preview;
        daemon.ReplyWith(new AddEvent { Result = new AddResult { Model = Samples.Model() } });
        var result = await daemon.RunAsync(new CliRun { IsTerminal = true, Answers = "y\ny\n" }, ["add", source]);
        var shown = result.Error[..result.Error.IndexOf(" too? [y/N]", StringComparison.Ordinal)];
        return string.Join(' ', shown.Replace('\n', ' ').Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }

    private static PreviewReply CreatePreview(string source, int dependencies = 1) => new()
    {
        Models = { new PreviewInfo { Path = source, Name = Adapter, Licence = "MIT", Bytes = 400 } },
        Needed = new() { Models = { Enumerable.Range(1, dependencies).Select(CreateBase) } },
    };

    private static PreviewInfo CreateBase(int number) => new()
    {
        Reference = $"big/base-{number}",
        Name = $"big/base-{number}",
        Licence = "MIT",
        Bytes = 600,
        Files = 1,
        Lines = { new PreviewFile { Path = "pytorch_model.bin", Bytes = 600 } },
        Notes = { Terms, "warning: a shard is missing" },
    };
}
