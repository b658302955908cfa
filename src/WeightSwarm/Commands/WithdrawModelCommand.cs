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

    private static void WriteText(TextOutput text, WithdrawReply reply)
    {
        var name = $"{reply.Name}@{reply.Revision}";
        if (reply.Others > 0)
        {
            text.Line($"{name} stays in the catalogue: {Plural.Format(reply.Others, "other curator")} also added it");
            return;
        }
        if (reply.OnlyCommit)
        {
            text.Line($"Only the commit {name} is withdrawn; the weights and the other commits stay.");
            text.Line($"{reply.Name} now leads to {(reply.Current.Length > 0 ? reply.Current : "no single commit")}.");
            text.Line($"To undo this: weightswarm network offer {ShellQuoting.Quote(name)}");
            return;
        }
        var hasSeveral = reply.Commits.Count > 0;
        text.Line($"{name} is withdrawn: existing copies are kept, but no new ones are made. " +
            $"{RiskyRemedy.DeleteNow(hasSeveral ? reply.InfoHashV2 : ShellQuoting.Quote(name))}.");
        if (hasSeveral) text.Line($"This applies to {RiskyRemedy.FormatCommits(reply.Commits)}.");
    }
}
