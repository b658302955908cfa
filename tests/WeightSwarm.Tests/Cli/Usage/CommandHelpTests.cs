using WeightSwarm.Cli;
using WeightSwarm.Cli.Service;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Tests.Repository;

namespace WeightSwarm.Tests.Cli.Usage;

/// <summary>The help of a single command. <see cref="InstalledManualTests"/> checks the pages that it names.</summary>
public sealed class CommandHelpTests
{
    [Fact]
    public void EverydayCommands_HaveSeveralExamples() => RepositoryFiles.AssertNone(
        "make this a GuidedCommand with at least two examples",
        CommandTree.Root.Subcommands.Where(CliCommandFactory.IsEveryday)
            .Where(command => command is not GuidedCommand { Guide.Examples.Count: >= 2 })
            .Select(command => command.Name));

    [Fact]
    public void Examples_Parse_AndFitEightyColumns()
    {
        var examples = CommandTree.Root.Subcommands.OfType<GuidedCommand>()
            .SelectMany(command => command.Guide.Examples).ToList();

        Assert.NotEmpty(examples);
        Assert.All(examples, example =>
        {
            Assert.Null(Assert.Single(DocumentedCommand.FindAll(example.Line)).FindError());
            Assert.InRange($"  # {example.Purpose}".Length, 10, 80);
        });
    }

    [Fact]
    public async Task Help_ListsEveryOptionArgumentAndSubcommand()
    {
        foreach (var command in CommandHelpInfo.From(CommandTree.Root).All.Skip(1))
        {
            var help = await CliRun.ExecuteAsync([.. $"help{command.CommandPath}".Split(' ')]);

            Assert.Equal((0, ""), (help.Code, help.Error));
            var labels = command.Options.Select(option => option.Label)
                .Concat(command.Arguments.Select(argument => argument.Name))
                .Concat(command.Subcommands.Select(subcommand => subcommand.Name));
            Assert.All(labels, label => Assert.Contains($"\n  {label}", help.Out, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Subcommand_ShowsOnlyItsOwnExamples()
    {
        var help = (await CliRun.ExecuteAsync("help", "limits", "set")).Out;

        Assert.Contains("\n  weightswarm limits set --up 2MB\n", help, StringComparison.Ordinal);
        Assert.DoesNotContain("limits clear", help, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Add_WarnsThatPublishingIsPermanent_AndGroupsItsOptionsBySource()
    {
        var help = (await CliRun.ExecuteAsync("help", "add")).Out;

        Assert.Contains("publishing is permanent", help, StringComparison.Ordinal);
        Assert.Matches(@"\nOptions for Hugging Face:\n(  .*\n)*  --files ", help);
        Assert.Matches(@"\nOptions for a folder:\n(  .*\n)*  --origin ", help);
    }

    [Fact]
    public async Task Page_IsNamedByItsPath_OnlyIfItIsInstalled()
    {
        using var machine = new FakeMachine();
        var run = new CliRun { Machine = machine.Machine };
        var page = machine.Root + "/usr/share/doc/weightswarm/docs/recovery.md";

        var before = (await run.RunAsync(["help", "keys", "backup"])).Out;
        WorldReadableFileWriter.Write(page, "# Recovery");
        var after = (await run.RunAsync(["help", "keys", "backup"])).Out;

        Assert.EndsWith("Manual: docs/recovery.md in WeightSwarm's source\n", before, StringComparison.Ordinal);
        Assert.EndsWith($"Manual: {page}\n", after, StringComparison.Ordinal);
    }
}
