using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Replies;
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
        model.Arity = ArgumentArity.ZeroOrOne;
        var unreviewed = Syntax.Flag(
            "--unreviewed", "Instead of MODEL: the earlier commits that version 0.6 published without review");
        var dryRun = Syntax.Flag("--dry-run", "With --unreviewed: only list the commits");
        var command = new Command(
            "withdraw", "Remove a model from the catalogue; existing copies are kept, but no new ones are made")
        {
            model, unreviewed, dryRun,
        };
        command.Validators.Add(result =>
        {
            var hasModel = result.GetResult(model) is { Tokens.Count: > 0 };
            if (hasModel == result.GetValue(unreviewed)) result.AddError("specify either MODEL or --unreviewed");
            else if (hasModel && result.GetValue(dryRun)) result.AddError("--dry-run requires --unreviewed");
        });
        return commandLine.Bind(command, (parsed, session) => parsed.GetValue(model) is { } name
            ? session.PrintReplyAsync(
                daemon => daemon.Client.WithdrawAsync(new() { Model = name }, daemon.Unary()), WriteText)
            : session.PrintReplyAsync(
                daemon => daemon.Client.WithdrawUnreviewedAsync(
                    new() { DryRun = parsed.GetValue(dryRun) }, daemon.Streaming()),
                WriteUnreviewed));
    }

    private static void WriteUnreviewed(TextOutput text, WithdrawUnreviewedReply reply)
    {
        if (reply.Commits.Count == 0)
        {
            text.Line("This node has no unreviewed commits in the catalogue.");
            return;
        }
        foreach (var commit in reply.Commits) text.Line($"{commit.Name}@{commit.Revision}: {commit.Reason}");
        var count = Plural.Format(reply.Commits.Count, "commit");
        if (reply.DryRun)
        {
            text.Line($"To withdraw {count}: weightswarm withdraw --unreviewed");
            text.Line("To keep one, add it first: weightswarm add ORG/MODEL@COMMIT");
            return;
        }
        text.Line($"Withdrew {count}; the weights and the other commits stay.");
        text.Line("Nodes stop serving their files, and those with catalogue.delete-withdrawn delete them.");
        text.Line("A published site keeps the files until its next update.");
        text.Line("To publish one again: weightswarm add ORG/MODEL@COMMIT");
    }

    private static void WriteText(TextOutput text, WithdrawReply reply)
    {
        var name = reply.GetLabel(reply.Revision);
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
            text.Line("Nodes with catalogue.delete-withdrawn may delete its files. After that, add the commit again.");
            return;
        }
        var hasSeveral = reply.Commits.Count > 0;
        text.Line($"{name} is withdrawn: existing copies are kept, but no new ones are made. " +
            $"{RiskyRemedy.DeleteNow(hasSeveral ? reply.InfoHashV2 : ShellQuoting.Quote(name))}.");
        if (hasSeveral) text.Line($"This applies to {RiskyRemedy.FormatCommits(reply.Commits)}.");
    }
}
