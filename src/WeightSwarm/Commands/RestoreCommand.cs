using System.CommandLine.Parsing;
using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Service;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Client;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Export.Restore;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>restore MODEL DIR</c>: writes a model as verified plain files. <c>--verify</c> checks existing files instead, and
/// <c>--drill</c> runs a test restore. This class chooses the source and the process that writes the files;
/// <see cref="RestorePipeline"/> lists the steps.
/// </summary>
internal static class RestoreCommand
{
    private const string HolderPaused = "waiting for a paused node";

    private static CommandGuide Guide => new(
        "docs/use-models.md",
        [
            new("weightswarm restore Qwen/Qwen3-8B ~/qwen", "Get a model back as ordinary files"),
            new("weightswarm restore Qwen/Qwen3-8B-GGUF:Q4_K_M ~/qwen-gguf", "Get only one quantisation"),
            new("weightswarm restore Qwen/Qwen3-8B ~/qwen --verify", "Check the files that you already have"),
            new("weightswarm restore ORG/MODEL@COMMIT ~/model --anywhere",
                "Get a model without joining a network ('find --anywhere' lists commits)"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var syntax = new RestoreCommandSyntax();
        var command = new GuidedCommand("restore", "Download and verify a model, and write it to a folder", Guide)
        {
            syntax.Model, syntax.Folder, syntax.More, syntax.Files, syntax.Verify, syntax.Drill, syntax.Into,
            syntax.From, syntax.Anywhere, syntax.Archive, syntax.All, syntax.Peers, syntax.DhtNodes, syntax.Timeout,
        };
        command.Validators.Add(result =>
        {
            if (syntax.Validate(result) is { } problem) result.AddError(problem);
        });
        return commandLine.Bind(command, (parsed, session) => RunAsync(syntax, parsed, session));
    }

    private static async Task<ExitCode> RunAsync(RestoreCommandSyntax syntax, ParseResult parsed, CliSession session)
    {
        var (request, sources) = (syntax.Read(parsed), parsed.GetValue(syntax.From) ?? []);
        var (options, archived) = (syntax.ReadOptions(parsed, session.Terminal), syntax.ReadArchived(parsed));
        using var standalone = new StandaloneSession(session, sources);
        if (parsed.GetValue(syntax.Anywhere))
        {
            options = await standalone.ConfineAsync(options);
            await AnywhereSearch.RequireCommitAsync(request.Model, request.Files, options, session);
            return await RunHereAsync([], job => RestoreFromAnywhereHandler.RunAsync(job, options));
        }
        if (standalone.HasSites) return await OfferSearchOnFailureAsync(RunWithSitesAsync);
        if (sources.Length > 0)
        {
            var disks = await standalone.OpenDisksAsync();
            return await RunHereAsync(disks.List(), disks.RunAsync);
        }
        if (archived is not null)
        {
            using var daemon = await session.ConnectAsync();
            var models = (await daemon.Client.ListAsync(new(), daemon.Unary())).Models
                .Where(model => model.GetState() == ModelState.Active
                    || (model.GetState() == ModelState.Local && model.SlicesHeld == model.Slices));
            return await RunHereAsync(models, job => StreamAsync(daemon, job, session));
        }
        if (request.Drill || !MagnetLink.IsMagnetLink(request.Model))
            return await OfferSearchOnFailureAsync(() => RunWithDaemonAsync(request, session));
        try
        {
            // The owner may have confined BitTorrent to a VPN, and the link may be that of a private model.
            var status = await session.CallAsync(daemon => daemon.Client.StatusAsync(new(), daemon.Unary()));
            options = options with { IsPrivate = status.Network is { Private: true } };
            if (options.Peers.Count == 0) return await RunWithDaemonAsync(request, session);
        }
        catch (CommandException e) when (IsDaemonUnavailable(e))
        {
            // A magnet link needs no daemon, but one that cannot be asked may be in a private network.
            if (!session.LacksNode(e))
            {
                options = options with { IsPrivate = true };
                session.PrintHint(
                    "This machine's node cannot be asked whether its network is private, so the DHT is not used. " +
                    "If the model is public, add --state /nonexistent to ignore the node.");
            }
        }
        catch (RpcException e) when (NetworkLacksModel(e) || (!options.IsPrivate && NetworkHasLostModel(e)))
        {
            // Seeders outside the daemon's network may have it.
        }
        options = await standalone.ConfineAsync(options);
        return await RunHereAsync([], job => RestoreFromMagnetHandler.RunAsync(job, options));

        Task<ExitCode> OfferSearchOnFailureAsync(Func<Task<ExitCode>> run) =>
            AnywhereSearch.OfferOnFailureAsync(request.Model, standalone, session, run);

        async Task<ExitCode> RunWithSitesAsync()
        {
            options = await standalone.ConfineAsync(options);
            var sites = await standalone.OpenSitesAsync();
            return await RunHereAsync(sites.List().Select(one => one.Model), job => sites.RestoreAsync(job, options));
        }

        async Task<ExitCode> RunHereAsync(IEnumerable<ModelInfo> listed, Func<ClientRestore, Task<RestoreResult>> run)
        {
            if (archived is not null)
                return await new ArchiveRunner(session, standalone, request.Folder)
                    .RunAsync(archived, [.. listed], run);
            var result = await SelectionRestorer.RunAsync(request, session, next => standalone.RestoreAsync(next, run));
            return Print(session, request, result, standalone);
        }
    }

    private static bool IsDaemonUnavailable(CommandException error) => error.ExitCode == ExitCode.DaemonUnreachable
        || error.Code is ErrorCode.NoStateFolder or ErrorCode.StateFolderPathTooLong;

    private static bool NetworkLacksModel(RpcException error) =>
        DaemonErrorMapper.From(error).Code is ErrorCode.NoSuchModel or ErrorCode.NoNetwork or ErrorCode.NoCharter;

    private static bool NetworkHasLostModel(RpcException error) =>
        DaemonErrorMapper.From(error).Code is ErrorCode.Incomplete or ErrorCode.NoMetainfo;

    private static async Task<ExitCode> RunWithDaemonAsync(RestoreRequest request, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var leavesFiles = request is { Verify: false, Drill: false };
        if (leavesFiles) session.AfterInterrupt = "run the same command again to resume";
        var isOverCap = false;
        var result = await SelectionRestorer.RunAsync(request, session, async next =>
        {
            (var restored, isOverCap) = await ProgressDisplay
                .ShowAsync(session.Terminal, report => RestoreAsync(daemon, next, session, report));
            return restored;
        });
        if (isOverCap)
            session.PrintHint(
                "The monthly traffic cap is reached. A restore runs anyway, and what it downloads adds to the total " +
                "that `weightswarm limits` shows.");
        return Print(session, request, result, standalone: null);
    }

    private static ExitCode Print(
        CliSession session, RestoreRequest request, RestoreResult result, StandaloneSession? standalone)
    {
        if (standalone is { HasSites: true }) result.Proof ??= new ProofInfo { Problem = "the site lists no proof" };
        GitCommitProofReport.AddWarning(result);
        if (!session.Json)
            foreach (var warning in result.Model.Warnings) session.PrintHint($"Warning: {warning}.");
        if (request.Verify) return RestoreVerificationReport.Print(session, result);
        if (request.Drill) PrintDrill(session, result);
        else PrintRestored(session, result, standalone);
        if (result.Missing.Count > 0)
            throw new CommandException(
                ErrorCode.Incomplete,
                $"{result.Problem}. The other files are in {result.Folder}; run the same command later to look for " +
                "the rest");
        return ExitCode.Ok;
    }

    private static void PrintRestored(CliSession session, RestoreResult result, StandaloneSession? standalone)
    {
        var output = new RestoreOutput
        {
            Model = result.Model,
            Folder = result.Folder,
            Files = result.Files,
            Bytes = result.Bytes,
            ElapsedMs = result.Milliseconds,
            Proof = GitCommitProofReport.GetIfValid(result.Proof),
            FromDisks = standalone is not null,
            Warnings = { standalone?.Warnings ?? [] },
            Sites = { standalone?.Sites ?? [] },
            Hazards = { result.Hazards },
            Missing = { result.Missing },
            CanLoad = result.CanLoad,
        };
        session.Print(output, text =>
        {
            var name = RestoreVerificationReport.FormatName(result.Model);
            if (result.Missing.Count > 0) name = $"part of {name}";
            var state = GitCommitProofReport.HasWrongFile(result) ? "as preserved" : "all verified";
            text.Line($"Restored {name}: {Plural.Format(result.Files, "file")}, " +
                $"{ByteSize.FormatCompact(result.Bytes)}, {state}, in "
                + result.Folder + (result.FilesKept == 0 ? "" : $"; {result.FilesKept} already present"));
            if (GitCommitProofReport.FormatResult("They", result.Proof) is { Length: > 0 } proof) text.Line(proof);
            if (result.Hazards.Count > 0) text.Line("No curator has accepted this proposal. Found in its files:");
            foreach (var hazard in result.Hazards) text.Line($"  {hazard}");
            foreach (var line in PublishedSitesReport.Describe(output.Sites)) text.Line(line);
        });
    }

    private static void PrintDrill(CliSession session, RestoreResult result)
    {
        var drill = result.Drill ?? throw DaemonErrorMapper.NoResult("restore --drill");
        session.Print(
            new RestoreDrillOutput { Model = result.Model, Drill = drill },
            text => text.Line($"Test restore of {result.Model.Name}@{result.Model.Revision}: " +
                $"{TestRestoreReport.Format(drill)}, {ByteSize.FormatCompact(drill.Bytes)} verified"));
    }

    /// <summary>
    /// Restores a model, either in this process or in the daemon. The daemon does it if it runs as the same user, if it
    /// owns the target folder, or if the user lacks access to that folder. It also runs every test restore.
    /// </summary>
    private static async Task<(RestoreResult Result, bool IsOverCap)> RestoreAsync(
        DaemonConnection daemon, RestoreRequest request, CliSession session, ProgressDisplay.ProgressCallback report)
    {
        var daemonUser = FileOwner.GetUserId(daemon.SocketPath);
        if (request.Drill || (session.SudoUser?.Id ?? FileOwner.CurrentUserId) == daemonUser)
            return await ExistingPathCheck.RunAsync(
                request.Verify ? request.Folder : "", HostMachine.Current,
                RestoreInDaemonAsync(daemon, request, report));
        var writer = RestoreTargetPermissions.Choose(request.Folder, request.Verify, session);
        // The daemon must not follow a user's links with its own rights, nor write as root where a user can add links.
        var wouldWriteAsRoot = daemonUser == 0 && CliSession.IsRoot && !writer.IsRootOnly;
        var isUnsafeForDaemon = writer.HasUserLink || wouldWriteAsRoot;
        if (writer.IsDenied && !request.Verify && isUnsafeForDaemon) throw writer.CreateDeniedError();
        var isDaemonsFolder = daemonUser != 0 && writer.FolderOwner == daemonUser && !writer.HasUserLink;
        if (!writer.IsDenied && !isDaemonsFolder)
            return await RestoreHereAsync(daemon, request, writer.User, session, report);
        var created = CliSession.IsRoot && !request.Verify ? new RestoredFileOwnerChanger(request.Folder) : null;
        try
        {
            var restored = await RestoreInDaemonAsync(daemon, request, report);
            created?.TransferOwnership(restored.Result.Made, daemonUser, session.SudoUser?.Id ?? 0);
            return restored;
        }
        catch (RpcException e) when (writer.IsDenied && DaemonErrorMapper.From(e).Code == ErrorCode.NotWritable)
        {
            throw writer.CreateDeniedError();
        }
    }

    private static async Task<(RestoreResult Result, bool IsOverCap)> RestoreHereAsync(
        DaemonConnection daemon, RestoreRequest request, UnixUser? user, CliSession session,
        ProgressDisplay.ProgressCallback report)
    {
        var clock = session.Terminal.Clock;
        var started = clock.GetTimestamp();
        report("locating", 0, 0);
        // The call is opened first, because the user may have no access to the socket.
        using var call = daemon.Client.Transfer(daemon.Streaming());
        var client = await StreamingRestoreClient.OpenAsync(
            call, request, session.Cancellation, () => report(HolderPaused, 0, 0));
        var isOverCap = client.IsOverCap && !request.Verify;
        var restore = new ClientRestore(request, user, at => report(
                FormatPhase(at.Phase.ToName(), at.Sources, at.File, isOverCap), (ulong)at.Bytes,
                (ulong)at.TotalBytes),
            session.Cancellation);
        var result = await client.RunAsync(restore, FileOwner.GetUserId(daemon.SocketPath), clock);
        result.Milliseconds = (ulong)clock.GetElapsedTime(started).TotalMilliseconds;
        return (result, isOverCap);
    }

    private static async Task<RestoreResult> StreamAsync(
        DaemonConnection daemon, ClientRestore restore, CliSession session)
    {
        using var call = daemon.Client.Transfer(daemon.Streaming());
        var client = await StreamingRestoreClient.OpenAsync(
            call, restore.Request, session.Cancellation, isArchive: restore.IsArchive);
        return await client.RunAsync(restore, FileOwner.GetUserId(daemon.SocketPath), session.Terminal.Clock);
    }

    private static async Task<(RestoreResult Result, bool IsOverCap)> RestoreInDaemonAsync(
        DaemonConnection daemon, RestoreRequest request, ProgressDisplay.ProgressCallback report)
    {
        using var call = daemon.Client.Restore(request, daemon.Streaming());
        RestoreResult? result = null;
        var isOverCap = false;
        await foreach (var step in call.ResponseStream.ReadAllAsync())
        {
            if (step.KindCase == RestoreEvent.KindOneofCase.Result) result = step.Result;
            if (step.Progress?.GetPhase() == RestorePhase.OverCap) isOverCap = true;
            else if (step.Progress?.GetPhase() == RestorePhase.HolderPaused) report(HolderPaused, 0, 0);
            else if (step.Progress is { } at)
                report(FormatPhase(at.Phase, (int)at.Sources, at.File, isOverCap), at.BytesDone, at.BytesTotal);
        }
        return (result ?? throw DaemonErrorMapper.NoResult("restore"), isOverCap);
    }

    private static string FormatPhase(string phase, int sources, string file, bool isOverCap) =>
        (phase == RestorePhase.Fetching.ToName() ? $"fetching from {Plural.Format(sources, "node")}"
            : $"{phase} {Path.GetFileName(file)}".TrimEnd()) + (isOverCap ? " (over the monthly cap)" : "");

    /// <summary>The arguments and options of <c>restore</c>, and their valid combinations.</summary>
    private sealed class RestoreCommandSyntax
    {
        public Argument<string> Model { get; } = CommonOptions.Model();

        public Argument<string?> Folder { get; } = Syntax.OptionalArgument("DIR", "Target folder");

        /// <summary>The arguments after the second, of which the last is the real DIR.</summary>
        public Argument<string[]> More { get; } = new("MORE") { Hidden = true };

        public Option<string[]> Files { get; } = CommonOptions.Files();

        public Option<bool> Verify { get; } =
            Syntax.BareFlag("--verify", "Compare the files in DIR with the model, without downloading");

        public Option<bool> Drill { get; } = Syntax.BareFlag(
            "--drill", "Test a restore of MODEL (default: any model): fetch and verify it, but write no files");

        public Option<string> Into { get; } =
            Syntax.Value<string>("--into", "DIR", "With --drill: ignored, because a test needs no folder");

        public Option<string[]> From { get; } = StandaloneSession.CreateOption();

        public Option<bool> Anywhere { get; } = StandaloneSession.CreateAnywhereOption(
            "Get ORG/MODEL@COMMIT from any public node, without a daemon or invite");

        public Option<bool> Archive { get; } = Syntax.BareFlag(
            "--archive", "Write or repair a shelf copy that --from can read; takes several MODELs or patterns");

        public Option<bool> All { get; } = Syntax.BareFlag("--all", "With --archive: every model; give only DIR");

        public Option<string[]> Peers { get; } = Syntax.Value<string[]>(
            "--peer", "HOST:PORT",
            "With a site, magnet link or --anywhere: also download from this seeder; may be repeated");

        public Option<string[]> DhtNodes { get; } = Syntax.Value<string[]>(
            "--dht-node", "HOST:PORT",
            "With a site, magnet link or --anywhere: use this DHT bootstrap node; may be repeated");

        public Option<ulong> Timeout { get; } = Syntax.Duration(
            "--timeout",
            "With a site, magnet link or --anywhere: give up after this long without data (default: 60s; " +
            "with --anywhere, 15m for a node that has sent data or gone offline)");

        public RestoreCommandSyntax() => Model.Arity = ArgumentArity.ZeroOrOne;

        public RestoreRequest Read(ParseResult parsed)
        {
            var (model, isDrill) = (parsed.GetValue(Model) ?? "", parsed.GetValue(Drill));
            var folder = isDrill ? null : ListArguments(parsed.CommandResult)[^1];
            return new RestoreRequest
            {
                Model = model,
                Folder = CommonOptions.ToAbsolute(folder) ?? "",
                Files = { isDrill ? [] : CommonOptions.SelectFiles(model, parsed.GetValue(Files)) },
                Verify = parsed.GetValue(Verify),
                Drill = isDrill,
            };
        }

        /// <summary>Returns the names and patterns to archive; null without <c>--archive</c>.</summary>
        public string[]? ReadArchived(ParseResult parsed) =>
            parsed.GetValue(All) ? ["*"] : parsed.GetValue(Archive) ? ListArguments(parsed.CommandResult)[..^1] : null;

        public StandaloneOptions ReadOptions(ParseResult parsed, Terminal terminal)
        {
            var (usual, seconds) = (StandaloneSession.ReadOptions(terminal), parsed.GetValue(Timeout));
            return usual with
            {
                Peers = parsed.GetValue(Peers) ?? [],
                DhtNodes = parsed.GetValue(DhtNodes) is { Length: > 0 } nodes ? nodes : usual.DhtNodes,
                Timeout = seconds > 0 ? TimeSpan.FromSeconds(Math.Min(seconds, 1e9)) : null,
            };
        }

        private string[] ListArguments(CommandResult result) =>
        [
            .. new Argument[] { Model, Folder, More }.SelectMany(argument => result.GetResult(argument)?.Tokens ?? [])
                .Select(token => token.Value),
        ];

        public string? Validate(CommandResult result)
        {
            var arguments = ListArguments(result);
            var hasFolder = arguments.Length > (IsGiven(All) ? 0 : 1);
            bool IsGiven(Option option) => result.GetResult(option) is { Implicit: false };
            if (IsGiven(Anywhere) && new Option[] { From, Archive, Verify, Drill }.FirstOrDefault(IsGiven) is { } also)
                return $"--anywhere cannot be used with {also.Name}";
            var usesSeeders = IsGiven(From)
                ? result.GetResult(From)!.Tokens.Any(token => PublishedSitesHandler.IsUrl(token.Value))
                : IsGiven(Anywhere) || (!IsGiven(Archive) && arguments.Any(MagnetLink.IsMagnetLink));
            if (!usesSeeders && new Option[] { Peers, DhtNodes, Timeout }.FirstOrDefault(IsGiven) is { } unused)
                return $"{unused.Name} requires --from URL or a magnet link, or --anywhere";
            if (IsGiven(All) && (!IsGiven(Archive) || arguments.Length != 1))
                return "--all requires --archive and DIR, and takes no MODEL";
            if (!IsGiven(Archive) && arguments.Length > 2)
                return $"unexpected argument '{arguments[2]}'; only --archive takes several models";
            if (IsGiven(Archive) && new Option[] { Files, Verify, Drill }.FirstOrDefault(IsGiven) is { } other)
                return $"--archive writes and verifies whole models, so it cannot be used with {other.Name}";
            if (IsGiven(From) && IsGiven(Drill))
                return "--drill cannot be used with --from; to check the models on a disk, use `ls --verify --from`";
            if (IsGiven(From) && !hasFolder) return "MODEL and DIR are both required, and must come before --from";
            if (!IsGiven(Drill))
                return IsGiven(Into) ? "--into requires --drill" : hasFolder ? null : "MODEL and DIR are both required";
            if (hasFolder) return "--drill takes no DIR, because it writes no files";
            return IsGiven(Verify) || IsGiven(Files)
                ? "--drill always restores every file, so it cannot be used with --verify or --files" : null;
        }
    }
}
