using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>pause</c> and <c>resume</c>: suspend and continue transfers and checks; stored data is kept.</summary>
internal static class PauseCommand
{
    private static CommandGuide Guide => new(
        "docs/connections.md",
        [
            new("weightswarm pause 2h", "Pause for two hours"),
            new("weightswarm resume", "End the pause now"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var duration = new Argument<ulong>("DURATION")
        {
            Description = "How long to pause, such as 90min or 8h (default: until 'weightswarm resume')",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = CommonOptions.ParseDuration,
        };
        var command = new GuidedCommand("pause", "Pause uploads, downloads and checks; stored data is kept", Guide)
        {
            duration,
        };
        return commandLine.BindCall(
            command,
            (daemon, parsed) => daemon.Client.PauseAsync(new() { Seconds = parsed.GetValue(duration) }, daemon.Unary()),
            WriteText);
    }

    public static Command CreateResume(CommandLine commandLine) =>
        commandLine.BindCall(
            new Command("resume", "Resume after a pause"),
            (daemon, _) => daemon.Client.ResumeAsync(new(), daemon.Unary()), WriteText);

    private static void WriteText(TextOutput text, PauseReply reply)
    {
        if (reply.Reasons.Count == 0)
        {
            text.Line("Not paused: uploads, downloads and checks are running.");
            return;
        }
        foreach (var reason in reply.Reasons) text.Line($"Paused {reason.Text}: {reason.Remedy}.");
        text.Line("Uploads, downloads and checks are suspended. Stored copies are kept, and count as if this node " +
            "were off.");
        if (reply.ModelsOnlyHere > 0)
            text.Line("This node has the only complete online copy of " +
                $"{Plural.Format(reply.ModelsOnlyHere, "model")}; others cannot download " +
                $"{(reply.ModelsOnlyHere == 1 ? "it" : "them")} until it resumes.");
    }
}
