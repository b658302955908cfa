using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Replies;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>health [MODEL]</c>: shows each model's number of copies and risk level.</summary>
internal static class HealthCommand
{
    private static CommandGuide Guide => new(
        "docs/monitoring.md",
        [
            new("weightswarm health", "See which models are not safe"),
            new("weightswarm health Qwen/Qwen3-8B", "Check one model"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        model.Arity = ArgumentArity.ZeroOrOne;
        var command = new GuidedCommand("health", "Show the number of copies and the risk level of each model", Guide)
        {
            model,
        };
        return WatchMode.Bind(
            commandLine, command, (parsed, session) => RunAsync(parsed.GetValue(model) ?? "", session));
    }

    private static async Task<ExitCode> RunAsync(string name, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.HealthAsync(new HealthRequest { Model = name }, daemon.Unary());
        for (var i = 0; i < reply.Troubles.Count; i++)
            reply.Troubles[i] = DiagnosticReport.CompleteCommands(session, reply.Troubles[i]);
        session.Print(reply, text => new ModelHealthTextReport(reply, text.Clock).Write(text));
        // A rating that only a newer daemon knows must not pass for safe.
        var hasRisk = reply.Models.Any(model => model.GetRisk() is null || model.GetRisk().IsAtRisk())
            || reply.Troubles.Any(problem => problem.Name == DiagnosticKinds.ModelAtRisk.Name);
        return hasRisk ? ExitCode.ModelAtRisk : ExitCode.Ok;
    }
}
