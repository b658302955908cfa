using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Replies;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>verify [MODEL]</c>: verifies all stored data now and starts repairs.</summary>
internal static class VerifyCommand
{
    private const int MaxShown = 20;

    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        model.Arity = ArgumentArity.ZeroOrOne;
        var command = new Command("verify", "Verify all stored data, or one model, and repair any damage")
        {
            model,
        };
        return commandLine.Bind(command, parsed => parsed.GetValue(model) ?? "", RunAsync);
    }

    private static async Task<ExitCode> RunAsync(string model, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        session.AfterInterrupt = "the daemon verifies all data periodically; 'weightswarm status' shows when";
        var result = await ProgressDisplay
            .ShowAsync(session.Terminal, report => VerifyAsync(daemon, model, report));
        session.Print(result, text => WriteText(text, result));
        return result.Models.All(IsIntact) ? ExitCode.Ok : ExitCode.VerificationFailed;
    }

    private static bool IsIntact(VerifiedModel model) =>
        model.Bad.Count == 0 && model.SlicesDoubted == 0 && model.BadFiles.All(file => file.Repaired);

    private static async Task<VerifyResult> VerifyAsync(
        DaemonConnection daemon, string model, ProgressDisplay.ProgressCallback report)
    {
        using var call = daemon.Client.Verify(new VerifyRequest { Model = model }, daemon.Streaming());
        VerifyResult? result = null;
        await foreach (var step in call.ResponseStream.ReadAllAsync())
        {
            if (step.KindCase == VerifyEvent.KindOneofCase.Result) result = step.Result;
            if (step.Progress is { } at) report($"reading {at.Model}", at.BytesDone, at.BytesTotal);
        }
        return result ?? throw DaemonErrorMapper.NoResult("verify");
    }

    private static void WriteText(TextOutput text, VerifyResult result)
    {
        if (result.Models.Count == 0) text.Line("Nothing to verify: this node stores no data yet.");
        foreach (var model in result.Models) WriteModel(text, model);
    }

    private static void WriteModel(TextOutput text, VerifiedModel model)
    {
        var read = $"{model.Model.GetLabel(model.Model.Revision)}: {Plural.Format(model.Slices, "part")}, "
            + ByteSize.FormatCompact(model.Bytes) + " read";
        if (model.SlicesDoubted > 0)
            text.Line($"{model.Model.GetLabel(model.Model.Revision)}: {Plural.Format(model.SlicesDoubted, "part")} " +
                "flagged earlier as possibly damaged, being re-verified and repaired");
        if (model.Bad.Count + model.BadFiles.Count == 0) text.Line($"{read}, no errors");
        if (model.Bad.Count > 0) WriteBadPieces(text, model, read);
        if (model.BadFiles.Count > 0) WriteBadFiles(text, model, read);
    }

    private static void WriteBadFiles(TextOutput text, VerifiedModel model, string read)
    {
        var bad = model.BadFiles;
        text.Line($"{read}, {Plural.Format(bad.Count, "bad file")}, {bad.Count(file => file.Repaired)} repaired");
        foreach (var file in bad.Take(MaxShown)) text.Line($"  {file.Path}: {file.Detail}");
        if (bad.Count > MaxShown) text.Line($"  and {bad.Count - MaxShown} more");
    }

    private static void WriteBadPieces(TextOutput text, VerifiedModel model, string read)
    {
        text.Line($"{read}, {Plural.Format(model.Bad.Count, "bad piece")} in {model.Folder}");
        foreach (var bad in model.Bad.Take(MaxShown)) text.Line($"  {bad.Fault,-10}  part {bad.Slice}: {bad.Detail}");
        if (model.Bad.Count > MaxShown) text.Line($"  and {model.Bad.Count - MaxShown} more");
        text.Line(model.Bad.All(bad => bad.Mending)
            ? "  damaged parts are not shared until they have been downloaded again"
            : "  damaged parts are not shared, and files that are not writable are not repaired: see `weightswarm " +
                "status`");
    }
}
