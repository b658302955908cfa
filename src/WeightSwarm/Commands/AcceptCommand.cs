using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>accept N</c>: removes rule N of <c>decline</c>, so that this node may store the models it matched.
/// </summary>
internal static class AcceptCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var number = new Argument<uint>("N")
        {
            Description = "Number of the rule to remove, as listed by 'weightswarm declined'",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (uint.TryParse(text, out var value) && value > 0) return value;
                result.AddError($"'{text}' is not a rule number: 'weightswarm declined' lists the rules");
                return 0;
            },
        };
        var command = new Command("accept", "Stop declining models (for proposals, see 'proposals accept')")
        {
            number,
        };
        commandLine.Bind(command, parsed => parsed.GetValue(number), RunAsync);
        return command;
    }

    private static async Task<ExitCode> RunAsync(uint number, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.AcceptAsync(new AcceptRequest { Number = number }, daemon.Unary());
        DeclineRulesReport.Print("accept", session, reply, text =>
        {
            text.Line($"Removed rule {reply.Number}; {Plural.Format(reply.Rules.Count, "rule")} left.");
            if (reply.Rules.Count > 0) DeclineRulesReport.WriteList(text, reply);
        });
        return ExitCode.Ok;
    }
}
