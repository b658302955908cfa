using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>acknowledge single-copy</c>: stops a node with no peers from warning that each model has only one copy.
/// </summary>
internal static class AcknowledgeSingleCopyCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var undo = new Option<bool>("--undo") { Description = "Turn the single-copy warning back on" };
        var singleCopy = new Command(
            "single-copy", "Turn off the single-copy warning until another node joins; damage and loss are still " +
                "reported")
        {
            undo,
        };
        commandLine.Bind(singleCopy, parsed => parsed.GetValue(undo), RunAsync);
        return new Command("acknowledge", "Stop warning that each model has only one copy") { singleCopy };
    }

    private static async Task<ExitCode> RunAsync(bool undo, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        session.BeginChange("weightswarm doctor");
        var reply = await daemon.Client.AcknowledgeSingleCopyAsync(
            new SingleCopyRequest { Acknowledged = !undo }, daemon.Unary());
        session.Print(
            "acknowledge", json => json.WriteBoolean("single_copy", reply.Acknowledged),
            text => text.Hanging("", reply.Acknowledged
                ? "Until another node joins, having a single copy is no longer reported as a problem. Damage and " +
                    "loss are still reported, and `weightswarm health` still shows the risk."
                : "From now on, having a single copy is reported as a problem again."));
        return ExitCode.Ok;
    }
}
