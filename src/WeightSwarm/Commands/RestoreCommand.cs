using System.CommandLine;
using System.CommandLine.Parsing;
using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>restore MODEL DIR</c>: gives the weights back as plain files, every one verified; or with <c>--verify</c> looks
/// at those that are there, or with <c>--drill</c> only tries.
/// </summary>
internal static class RestoreCommand
{
    /// <param name="Model">Which model; with a drill empty for any.</param>
    /// <param name="Folder">Absolute; with a drill empty for the daemon's choice.</param>
    /// <param name="Files">Globs; empty: every file.</param>
    /// <param name="Verify">Compare, and fetch nothing.</param>
    /// <param name="Drill">Try, and leave nothing behind.</param>
    /// <param name="Disks">Donated disks to read instead of calling the daemon.</param>
    internal sealed record Options(
        string Model, string Folder, string[] Files, bool Verify, bool Drill, string[] Disks);

    public static Command Create(CommandLine commandLine)
    {
        var syntax = new Syntax();
        var command = new Command("restore", "Fetch a model, check it, and leave it as plain files")
        {
            syntax.Model, syntax.Folder, syntax.Files, syntax.Verify, syntax.Drill, syntax.Into, syntax.From,
        };
        command.Aliases.Add("get");
        command.Validators.Add(result =>
        {
            if (syntax.Problem(result) is { } problem) result.AddError(problem);
        });
        commandLine.Bind(command, syntax.Read, RunAsync);
        return command;
    }

    public static async Task<ExitCode> RunAsync(Options options, Session session)
    {
        if (options.Disks.Length > 0) return await RunFromDisksAsync(options, session);
        using var daemon = await session.ConnectAsync();
        var leavesFiles = options is { Verify: false, Drill: false };
        if (leavesFiles) session.AfterInterrupt = "the same command goes on where it stopped";
        var restored = leavesFiles && Session.IsRoot ? new RestoredFiles(options.Folder) : null;
        var result = await ProgressDisplay
            .ShowAsync(session.Terminal, report => RestoreAsync(daemon, options, report));
        restored?.Give(
            result.Made, FileOwner.Of(daemon.SocketPath), RestoredFiles.Caller(session.Terminal.Environment));
        if (options.Verify) return VerifyReport.Print(session, result);
        if (options.Drill) PrintDrill(session, result);
        else PrintRestored(session, result);
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> RunFromDisksAsync(Options options, Session session)
    {
        if (!options.Verify) session.AfterInterrupt = "run the same command to resume";
        List<string> warnings = [];
        var result = await FromDisks.RestoreAsync(CreateRequest(options), options.Disks, warnings, session);
        if (options.Verify) return VerifyReport.Print(session, result);
        PrintRestored(session, result, warnings);
        return ExitCode.Ok;
    }

    private static RestoreRequest CreateRequest(Options options) => new()
    {
        Model = options.Model,
        Folder = options.Folder,
        Verify = options.Verify,
        Drill = options.Drill,
        Files = { options.Files },
    };

    private static void PrintRestored(
        Session session, RestoreResult result, List<string>? warnings = null) => session.Print("restore",
        json =>
        {
            ModelFields.WriteObject(json, result.Model);
            json.WriteString("folder", result.Folder);
            json.WriteNumber("files", result.Files);
            json.WriteNumber("bytes", result.Bytes);
            json.WriteNumber("elapsed_ms", result.Milliseconds);
            ProofReport.WriteObject(json, result.Proof);
            if (warnings is not null) json.WriteStrings("warnings", warnings);
        },
        text =>
        {
            text.Line($"Restored {result.Model.Name}@{result.Model.Revision}: "
                + $"{Plural.Format(result.Files, "file")}, {ByteSize.FormatCompact(result.Bytes)}, every one " +
                $"checked, in "
                + result.Folder + (result.FilesKept == 0 ? "" : $"; {result.FilesKept} there before, and kept"));
            if (ProofReport.Sentence("They", result.Proof) is { Length: > 0 } proof) text.Line(proof);
        });

    private static void PrintDrill(Session session, RestoreResult result)
    {
        var drill = result.Drill ?? throw DaemonErrors.NoResult("restore --drill");
        session.Print("restore-drill",
            json =>
            {
                ModelFields.WriteObject(json, result.Model);
                DrillReport.WriteObject(json, "drill", drill);
            },
            text => text.Line($"Trial restore of {result.Model.Name}@{result.Model.Revision}: "
                + $"{DrillReport.Text(drill)}, {ByteSize.FormatCompact(drill.Bytes)} checked and removed again"));
    }

    private static async Task<RestoreResult> RestoreAsync(
        DaemonConnection daemon, Options options, ProgressDisplay.Report report)
    {
        using var call = daemon.Client.Restore(CreateRequest(options), daemon.Streaming());
        RestoreResult? result = null;
        await foreach (var step in call.ResponseStream.ReadAllAsync())
        {
            if (step.KindCase == RestoreEvent.KindOneofCase.Result) result = step.Result;
            if (step.Progress is { } at) report(Phase(at), at.BytesDone, at.BytesTotal);
        }
        return result ?? throw DaemonErrors.NoResult("restore");
    }

    private static string Phase(RestoreProgress at) => at.Phase == "fetching"
        ? $"fetching from {Plural.Format(at.Sources, "node")}"
        : $"{at.Phase} {Path.GetFileName(at.File)}".TrimEnd();

    /// <summary>The words that the verb takes, and which of them go together.</summary>
    private sealed class Syntax
    {
        public Argument<string> Model { get; } = CommonOptions.Model();

        public Argument<string> Folder { get; } = new("DIR")
        {
            Description = "Where to put the files",
            Arity = ArgumentArity.ZeroOrOne,
        };

        public Option<string[]> Files { get; } = CommonOptions.Files();

        public Option<bool> Verify { get; } = new("--verify")
        {
            Description = "Compare what is in DIR with the model, and fetch nothing",
            Arity = ArgumentArity.Zero,
        };

        public Option<bool> Drill { get; } = new("--drill")
        {
            Description = "Prove that MODEL, or any, can be restored: into a temporary folder, removed afterwards",
            Arity = ArgumentArity.Zero,
        };

        public Option<string> Into { get; } = new("--into")
        {
            Description = "With --drill: make the temporary folder here (default: in the state folder)",
            HelpName = "DIR",
        };

        public Option<string[]> From { get; } = FromDisks.CreateOption();

        public Syntax() => Model.Arity = ArgumentArity.ZeroOrOne;

        public Options Read(ParseResult parsed) => new(
            parsed.GetValue(Model) ?? "", Absolute(parsed.GetValue(Folder) ?? parsed.GetValue(Into)),
            parsed.GetValue(Drill) ? []
                : CommonOptions.SelectFiles(parsed.GetValue(Model) ?? "", parsed.GetValue(Files)),
            parsed.GetValue(Verify), parsed.GetValue(Drill), parsed.GetValue(From) ?? []);

        public string? Problem(CommandResult result)
        {
            var hasFolder = result.GetResult(Folder) is { Tokens.Count: > 0 };
            bool Given(Option option) => result.GetResult(option) is { Implicit: false };
            if (Given(From) && Given(Drill)) return "a drill tests the network; check disks with `ls --verify --from`";
            if (Given(From) && !hasFolder) return "MODEL and DIR are both needed, before --from";
            if (!Given(Drill))
                return Given(Into) ? "--into goes with --drill" : hasFolder ? null : "MODEL and DIR are both needed";
            if (hasFolder) return "a drill leaves nothing in DIR; name a place for its temporary folder with --into";
            return Given(Verify) || Given(Files) ? "a drill tries a whole model: leave --verify and --files out" : null;
        }

        private static string Absolute(string? path) => string.IsNullOrEmpty(path) ? "" : Path.GetFullPath(path);
    }
}
