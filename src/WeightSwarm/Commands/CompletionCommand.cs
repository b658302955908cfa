using WeightSwarm.Cli.Usage;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>completion SHELL</c> and <c>manual</c>: generate completion scripts and the man page.</summary>
internal static class CompletionCommand
{
    internal sealed record Options(string Shell);

    internal sealed record ManPageOptions;

    public static Command Create(CommandLine commandLine)
    {
        var shell = new Argument<string>("SHELL") { Description = "Shell: bash, zsh or fish" };
        shell.AcceptOnlyFromAmong("bash", "zsh", "fish");
        var command = new Command("completion", "Print a shell completion script")
        {
            shell,
        };
        commandLine.Bind(command, parsed => new Options(parsed.GetRequiredValue(shell)), (options, session) =>
        {
            var program = CommandHelpInfo.From(commandLine.Root);
            return Print(session, "completion", "script", options.Shell switch
            {
                "bash" => BashCompletion.Generate(program),
                "zsh" => ZshCompletion.Generate(program),
                _ => FishCompletion.Generate(program),
            });
        });
        return command;
    }

    public static Command CreateManual(CommandLine commandLine)
    {
        var command = new Command("manual", "Print the manual page, for 'man -l -'");
        commandLine.Bind(command, _ => new ManPageOptions(), (_, session) => Print(
            session, "manual", "page",
            ManualPage.Generate(CommandHelpInfo.From(commandLine.Root), VersionCommand.ProgramVersion)));
        return command;
    }

    private static Task<ExitCode> Print(CliSession session, string schema, string field, string text)
    {
        session.Print(schema, json => json.WriteString(field, text), _ => session.Terminal.Out.Write(text));
        return Task.FromResult(ExitCode.Ok);
    }
}
