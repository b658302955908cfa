using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>declined</c>: lists the numbered rules that say which models this node refuses to store.</summary>
internal static class ListDeclinedModelsCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("declined", "List this node's decline rules; each describes models that it must " +
            "not store, and 'weightswarm accept N' removes one");
        commandLine.Bind(command, RunAsync);
        return command;
    }

    private static async Task<ExitCode> RunAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.DeclinedAsync(new DeclinedRequest(), daemon.Unary());
        DeclineRulesReport.Print("declined", session, reply, text => DeclineRulesReport.WriteList(text, reply));
        return ExitCode.Ok;
    }
}
