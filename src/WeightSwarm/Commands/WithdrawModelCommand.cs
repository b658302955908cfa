using WeightSwarm.Cli.Output;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>withdraw MODEL</c>: stops the replication of a model without deleting its copies.</summary>
internal static class WithdrawModelCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        var command = new Command(
            "withdraw",
            "Remove a model from the catalogue; existing copies are kept, but no new ones are made") { model };
        return commandLine.BindCall(
            command,
            (daemon, parsed) => daemon.Client.WithdrawAsync(
                new() { Model = parsed.GetRequiredValue(model) }, daemon.Unary()),
            WriteText);
    }

    private static void WriteText(TextOutput text, WithdrawReply reply) =>
        text.Line(reply.Others > 0
            ? $"{reply.Name}@{reply.Revision} stays in the catalogue: {Plural.Format(reply.Others, "other curator")} " +
                "also added it"
            : $"{reply.Name}@{reply.Revision} is withdrawn: existing copies are kept, but no new ones are made. " +
                $"{RiskyRemedy.DeleteNow(ShellQuoting.Quote($"{reply.Name}@{reply.Revision}"))}.");
}
