using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>acknowledge single-copy</c> and <c>few-copies</c>: stop a node that is alone, or in a small network, from warning
/// that no more copies can be made.
/// </summary>
internal static class AcknowledgeCommand
{
    public static Command Create(CommandLine commandLine)
    {
        return new Command("acknowledge", "Stop warning that the network has too few nodes")
        {
            CreateSubcommand(
                "single-copy", isFew: false,
                "Turn off the single-copy warning until another node joins; damage and loss are still reported"),
            CreateSubcommand(
                "few-copies", isFew: true,
                "Accept that every node that can hold a copy has one; the loss of a copy is still reported"),
        };

        Command CreateSubcommand(string name, bool isFew, string description)
        {
            var undo = Syntax.Flag("--undo", $"Turn the {name} warning back on");
            var command = new Command(name, description) { undo };
            return commandLine.Bind(
                command, parsed => new SingleCopyRequest { Acknowledged = !parsed.GetValue(undo), FewCopies = isFew },
                RunAsync);
        }
    }

    private static async Task<ExitCode> RunAsync(SingleCopyRequest request, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        session.BeginChange("weightswarm status");
        var reply = await daemon.Client.AcknowledgeSingleCopyAsync(request, daemon.Unary());
        return session.Print(
            reply,
            text => text.Hanging("", (reply.FewCopies, reply.Acknowledged) switch
            {
                (true, true) => "Having no spare node is no longer reported. The loss of a copy is " +
                    "still reported, and `weightswarm health` still shows the risk.",
                (true, false) => "From now on, having no spare node is reported again.",
                (false, true) => "Until another node joins, having a single copy is no longer reported. " +
                    "Damage and loss are still reported, and `weightswarm health` still shows the risk.",
                _ => "From now on, having a single copy is reported again.",
            }));
    }
}
