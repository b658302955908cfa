using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>acknowledge single-copy</c>: accepts that a node on its own has one copy of each model.</summary>
internal static class AcknowledgeSingleCopyCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var undo = new Option<bool>("--undo") { Description = "Report single copies as a problem again" };
        var singleCopy = new Command(
            "single-copy", "Accept having one copy of each model, until another node joins; damage is still reported")
        {
            undo,
        };
        commandLine.Bind(singleCopy, parsed => parsed.GetValue(undo), RunAsync);
        return new Command("acknowledge", "Accept having a single copy, so that new problems stand out") { singleCopy };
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
                ? "Having a single copy is no longer reported as a problem, until another node joins. Damage and " +
                    "loss are still reported, and `weightswarm health` still shows the risk."
                : "Having a single copy is reported as a problem again."));
        return ExitCode.Ok;
    }
}
