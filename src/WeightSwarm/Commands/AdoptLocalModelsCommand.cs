using System.Collections.Immutable;
using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Service;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>adopt</c>: finds models that other programs store on this machine and shares them in place.</summary>
internal static class AdoptLocalModelsCommand
{
    private const string NamedFolder = "folder";

    /// <param name="Models">Model names or folders to search; empty for all models found.</param>
    /// <param name="Scan">Only list the models.</param>
    /// <param name="Yes">Do not ask for confirmation.</param>
    /// <param name="Licence">Empty to use the licence that the model declares.</param>
    private sealed record Options(string[] Models, bool Scan, bool Yes, string Licence);

    private static CommandGuide Guide => new(
        "docs/add-models.md",
        [
            new("weightswarm adopt --scan", "List the models that other programs have downloaded"),
            new("sudo weightswarm adopt", "Choose which of them to share"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var models = Syntax.OptionalArguments("MODEL", "Models to share: names listed by --scan, or a PATH to search");
        var scan = Syntax.Flag("--scan", "List the models on this machine without changing anything");
        var yes = Syntax.Flag(
            "--yes", "Share without asking for confirmation; if no MODEL is given, share every model that needs " +
            "more copies and is known to be public", alias: "-y");
        var licence = Syntax.TextOrEmpty(
            "--licence", "SPDX", "Licence to use if neither the model card nor the files specify one");
        var command = new GuidedCommand("adopt", "Find models stored by other programs and share them in place", Guide)
        {
            models, scan, yes, licence,
        };
        return commandLine.Bind(command, parsed => new Options(
            parsed.GetValue(models) ?? [], parsed.GetValue(scan), parsed.GetValue(yes),
            parsed.GetValue(licence) ?? ""), (options, session) => RunAsync(options, session, commandLine.Machine));
    }

    private static async Task<ExitCode> RunAsync(Options options, CliSession session, HostMachine machine)
    {
        if (options.Licence.Length > 0 && LicenceNameParser.Parse(options.Licence) is { Licence: null } invalid)
            throw new CommandException(ErrorCode.UnknownLicence, invalid.Reason);
        string[] folders = [.. options.Models.Where(Path.Exists).Select(path => Path.GetFullPath(path))];
        var search = await Task.Run(() => LocalModelSearch.Run(GetStores(session, folders), session.Cancellation));
        var selection = DiscoveredModelSelection.Resolve(search.Models, options.Models, options.Scan);
        using var daemon = selection.Models.IsEmpty ? null : await session.ConnectAsync();
        var survey = daemon is null ? new SurveyReply() : await SurveyAsync(daemon, selection, options, session);
        var rows = DiscoveredModelRow.Sort(
            selection.Models.Zip(survey.Models, (model, found) => new DiscoveredModelRow(model, found)));
        if (options.Scan || rows.IsEmpty) return DiscoveredModelsReport.Print(session, search, rows);
        foreach (var (store, problem) in search.Stores.Where(searched => searched.Problem.Length > 0))
            session.PrintHint($"{store.Path} cannot be read ({problem}): try again with sudo");
        var skipped = new SkippedModelList(session);
        var isIncomplete = SkipUnshareable(rows, isNamed: options.Models.Length > 0, skipped, session);
        var closed = rows.RemoveAll(row => !row.CanBeShared || row.Status.IsPublic || selection.IsNamed(row.Model));
        foreach (var row in closed)
        {
            // A model without a name cannot be looked up, and naming its path would not help.
            if (row.HasNoName) skipped.Add(row, "has no known name", row.UnknownNotice);
            else skipped.Add(row, row.SkipReason, row.SkipNotice);
        }
        var granter = new FolderAccessGranter(session, machine, options.Yes);
        var (wanted, skipCode) = SelectModels(
            rows.RemoveRange(closed), options, survey.PrivateNetwork, granter.CanAsk, skipped, session);
        if (isIncomplete && options.Models.Length > 0) skipCode = ExitCode.VerificationFailed;
        if (wanted.IsEmpty && skipCode == ExitCode.Ok) session.PrintMessage("no new models were shared");
        if (granter.CanAsk)
        {
            RejectIfAllUnknown(wanted, options);
            await granter.AskToGrantReadAsync(ListUnreadable(wanted));
        }
        var (results, code) = await AdoptAsync(daemon!, wanted, selection, options, skipped, session);
        AddedModelsReport.PrintAdopted(session, results, skipped.Models);
        return code == ExitCode.Ok ? skipCode : code;
    }

    /// <summary>Avoids restarting the service for models that all lack a name or a licence.</summary>
    private static void RejectIfAllUnknown(ImmutableArray<DiscoveredModelRow> rows, Options options)
    {
        // A commit of a known repository may inherit the catalogued licence.
        bool LacksLicence(DiscoveredModelRow row) =>
            row.HasNoLicence && options.Licence.Length == 0 && !row.Status.NameConfirmed;

        var needsRestart = rows.Any(row => row.Status.Unreadable.Length > 0);
        if (!needsRestart || !rows.All(row => row.HasNoName || LacksLicence(row))) return;
        var code = rows[0].HasNoName ? ErrorCode.NoName : ErrorCode.NoLicence;
        throw new CommandException(code, rows[0].UnknownNotice)
        {
            Details = [.. rows.Skip(1).Select(row => row.UnknownNotice)],
        };
    }

    private static List<ToolCacheFolder> GetStores(CliSession session, string[] folders)
    {
        var environment = session.CallerEnvironment;
        return folders.Select(folder => new ToolCacheFolder(NamedFolder, folder))
            .Concat(KnownToolCaches.List(environment, environment("HOME") ?? "")).ToList();
    }

    /// <summary>
    /// Returns the paths that the system service needs access to, each with the model files that it cannot read there.
    /// For another program's cache, the path is the whole cache, because future models will be stored there too. In a
    /// folder that the user named, it is only the model's own folder or file, because the rest may be unrelated.
    /// </summary>
    private static IEnumerable<(string, IEnumerable<string>)> ListUnreadable(
        IEnumerable<DiscoveredModelRow> rows) =>
        rows.Where(row => row.Status.Unreadable.Length > 0).Select(row => row.Model)
            .SelectMany(model => model.Files.Select(file => (File: file.FullPath, Folder:
                model.Store.Tool != NamedFolder ? model.Store.Path
                : Directory.Exists(model.Path) && Paths.IsWithin(file.FullPath, model.Path) ? model.Path
                : file.FullPath)))
            .GroupBy(needed => needed.Folder, needed => needed.File)
            .Select(folder => (folder.Key, folder.AsEnumerable()));

    private static async Task<SurveyReply> SurveyAsync(
        DaemonConnection daemon, DiscoveredModelSelection selection, Options options, CliSession session)
    {
        var request = new SurveyRequest
        {
            Models = { selection.Models.Select(model => ToMessage(model, selection)) },
            Hub = options.Scan ? null : LocalModelSurvey.ReadHubEnvironment(session),
        };
        request.WantsLicences = request.Hub is not null && options.Licence.Length == 0;
        foreach (var (model, found) in request.Models.Zip(selection.Models))
        {
            model.CheckName = found.IsNameGuessed;
            if (options.Scan) model.OllamaSetup = null;
        }
        return await daemon.Client.SurveyAsync(request, daemon.Streaming());
    }

    /// <summary>
    /// Selects the models to share, asking the user when interactive. Also returns an exit code, which indicates
    /// failure if a model that the user named was skipped.
    /// </summary>
    /// <exception cref="CommandException">The run is not interactive, and neither a model nor <c>--yes</c> was
    /// given.</exception>
    private static (ImmutableArray<DiscoveredModelRow> Rows, ExitCode Code) SelectModels(
        ImmutableArray<DiscoveredModelRow> rows, Options options, bool isPrivateNetwork, bool canGrant,
        SkippedModelList skipped, CliSession session)
    {
        var isNamed = options.Models.Length > 0;
        var shouldAsk = session.CanAsk && !options.Yes;
        if (!shouldAsk && !isNamed && !options.Yes)
            throw CommandException.Usage(
                "specify the models to share, or use --yes to share all that need more copies; 'weightswarm adopt " +
                "--scan' lists them");
        rows = rows.RemoveAll(row => !row.CanBeShared || (!isNamed && !row.NeedsCopy));
        // The user confirms a guessed name by typing it, or by answering the prompt.
        var guessed = rows.RemoveAll(row => shouldAsk || !row.IsNameUnconfirmed
            || options.Models.Any(text => text.Contains('/') && !Path.Exists(text) && row.Model.Matches(text)));
        foreach (var row in guessed)
            skipped.Add(
                row, "has a name that is only guessed from its path",
                GuessedNameMessages.Reject(row.Model.Name, row.Model.Revision, row.Model.Path));
        rows = rows.RemoveRange(guessed);
        // In a script, the daemon's errors report what prevents sharing a named model.
        if (isNamed && !shouldAsk) return (rows, guessed.IsEmpty ? ExitCode.Ok : ExitCode.Usage);
        var unknown = rows.Where(row => row.HasNoName || (row.HasNoLicence && options.Licence.Length == 0)).ToList();
        foreach (var row in unknown)
            skipped.Add(row, row.HasNoName ? "has no known name" : "has no known licence", row.UnknownNotice);
        rows = rows.RemoveRange(unknown);
        if (!shouldAsk) return (rows, ExitCode.Ok);
        var unreadable = rows.Where(row => row.Status.Unreadable.Length > 0 && !canGrant).ToList();
        foreach (var same in unreadable.GroupBy(row => row.Status.Unreadable))
            session.PrintMessage($"{string.Join(", ", same.Select(row => row.Title).Distinct())}: {same.Key}");
        rows = rows.RemoveRange(unreadable);
        var code = !isNamed ? ExitCode.Ok
            : unreadable.Count > 0 ? ExitCode.Failure : unknown.Count > 0 ? ExitCode.Usage : ExitCode.Ok;
        return (rows.IsEmpty ? rows : ModelsToSharePrompt.Ask(session, rows, isPrivateNetwork), code);
    }

    private static async Task<(List<AddResult> Results, ExitCode Worst)> AdoptAsync(
        DaemonConnection daemon, ImmutableArray<DiscoveredModelRow> rows, DiscoveredModelSelection selection,
        Options options, SkippedModelList skipped, CliSession session)
    {
        var results = new List<AddResult>();
        var worst = ExitCode.Ok;
        foreach (var row in rows)
        {
            try
            {
                var request = new AdoptRequest
                {
                    Model = ToMessage(row.Model, selection),
                    Licence = options.Licence.Length > 0 ? options.Licence : row.Status.Licence,
                    Hub = LocalModelSurvey.ReadHubEnvironment(session),
                };
                results.Add(await AddCommand.FollowAsync(
                    session, () => daemon.Client.Adopt(request, daemon.Streaming())));
            }
            catch (RpcException e) when (DaemonErrorMapper.From(e).Code == ErrorCode.Private)
            {
                // The survey could compare only the sizes of some files.
                const string Reason = "could not be shown to be public when its files were hashed";
                skipped.Add(row, Reason, row.FormatSkipNotice(Reason));
            }
            catch (RpcException e) when (!session.Cancellation.IsCancellationRequested && rows.Length > 1)
            {
                // One failure does not stop the other models from being shared.
                var error = DaemonErrorMapper.From(e);
                session.PrintMessage($"{row.Title}: {error.Message}");
                if (worst == ExitCode.Ok) worst = error.ExitCode;
            }
        }
        return (results, worst);
    }

    /// <summary>Reports the models that cannot be shared, and returns whether there are any.</summary>
    private static bool SkipUnshareable(
        ImmutableArray<DiscoveredModelRow> rows, bool isNamed, SkippedModelList skipped, CliSession session)
    {
        if (isNamed)
            foreach (var row in rows.Where(row => row.IsShared)) session.PrintMessage($"{row.Title}: {row.StatusText}");
        var broken = rows.RemoveAll(row => row.IsShared || row.CanBeShared);
        foreach (var row in broken) skipped.Add(row, row.Reason, $"{row.Title} {row.Reason}", isError: isNamed);
        return !broken.IsEmpty;
    }

    private static FoundModelInfo ToMessage(DiscoveredModel model, DiscoveredModelSelection selection) => new()
    {
        Named = selection.IsNamed(model),
        PrivateReason = model.PrivateReason,
        Name = model.Name,
        Revision = model.Revision,
        Licence = model.Licence,
        Source = model.OllamaName,
        Path = model.Path,
        Plain = model.IsPlain,
        Tags = { model.Tags },
        OllamaSetup = model.OllamaSetup,
        OllamaLayers = { model.OllamaLayers },
        WholeCommit = model.IsCompleteCommit,
        Store = model.Store.Path,
        Files =
        {
            model.Files.Select(file => new FoundFileInfo
            {
                Path = file.Path,
                Place = file.FullPath,
                Bytes = (ulong)file.Bytes,
                Sha256 = file.Sha256,
            }),
        },
    };
}
