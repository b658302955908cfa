using System.Collections.Immutable;
using System.CommandLine;
using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Node.Import.Adopt;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>adopt</c>: finds models that other programs store on this machine and shares them in place.</summary>
internal static class AdoptCommand
{
    /// <param name="Models">Model names or folders to search; empty for all models found.</param>
    /// <param name="Scan">Only list the models.</param>
    /// <param name="Yes">Do not ask for confirmation.</param>
    /// <param name="Licence">Empty to use the licence that the model declares.</param>
    internal sealed record Options(string[] Models, bool Scan, bool Yes, string Licence);

    public static Command Create(CommandLine commandLine)
    {
        var models = new Argument<string[]>("MODEL")
        {
            Description = "Models to share: names listed by --scan, or a PATH to search",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var scan = new Option<bool>(
            "--scan") { Description = "List the models on this machine without changing anything" };
        var yes = new Option<bool>("--yes", "-y")
        {
            Description = "Do not ask; without a MODEL, share every model the network lacks, except private ones",
        };
        var licence = new Option<string>("--licence", "--license")
        {
            Description = "Licence to use if neither the model card nor the files specify one",
            HelpName = "SPDX",
            DefaultValueFactory = _ => "",
        };
        var command = new Command(
            "adopt", "Find models stored by other programs and share them in place")
        {
            models, scan, yes, licence,
        };
        commandLine.Bind(command, parsed => new Options(
            parsed.GetValue(models) ?? [], parsed.GetValue(scan), parsed.GetValue(yes),
            parsed.GetValue(licence) ?? ""), RunAsync);
        return command;
    }

    private static async Task<ExitCode> RunAsync(Options options, Session session)
    {
        string[] folders = [.. options.Models.Where(Path.Exists).Select(path => Path.GetFullPath(path))];
        var search = await Task.Run(() => MachineSearch.Run(StoresOf(session, folders), session.Cancellation));
        var choice = AdoptChoice.Resolve(search.Models, options.Models, options.Scan);
        using var daemon = choice.Models.IsEmpty ? null : await session.ConnectAsync();
        var survey = daemon is null ? new SurveyReply() : await SurveyAsync(daemon, choice, options, session);
        var rows = AdoptRow.Sorted(choice.Models.Zip(survey.Models, (model, found) => new AdoptRow(model, found)));
        if (options.Scan || rows.IsEmpty) return AdoptReport.Print(session, search, rows);
        var skipped = rows.RemoveAll(
            row => !row.CanBeShared || row.PrivateReason.Length == 0 || choice.IsNamed(row.Model));
        foreach (var row in skipped) session.Hint(row.SkipNotice);
        var wanted = WantedOf(rows.RemoveRange(skipped), options, survey.PrivateNetwork, session);
        var refused = options.Models.Length > 0 ? Explain(session, rows.Where(row => !row.CanBeShared)) : ExitCode.Ok;
        if (wanted.IsEmpty && refused == ExitCode.Ok) session.Say("no new models were shared");
        var (results, code) = await AdoptAsync(daemon!, wanted, options, session);
        AddReport.PrintAdopted(session, results, skipped);
        return code == ExitCode.Ok ? refused : code;
    }

    private static IEnumerable<ModelStore> StoresOf(Session session, string[] folders)
    {
        var environment = session.Terminal.Environment;
        return folders.Select(folder => new ModelStore("folder", folder))
            .Concat(UsualStores.Of(environment, TypistHome.Of(environment, Session.IsRoot)));
    }

    private static async Task<SurveyReply> SurveyAsync(
        DaemonConnection daemon, AdoptChoice choice, Options options, Session session)
    {
        var request = new SurveyRequest { Models = { choice.Models.Select(Message) } };
        // Send model names to Hugging Face only if models the user did not name are about to be published.
        if (!options.Scan && !choice.Models.All(choice.IsNamed))
        {
            request.Endpoint = session.Terminal.Environment("HF_ENDPOINT") ?? "";
            request.Token = HubToken.Find(session.Terminal.Environment, isOtherHub: false);
        }
        return await daemon.Client.SurveyAsync(request, daemon.Streaming());
    }

    /// <summary>Selects the models to share, asking the user when interactive.</summary>
    /// <exception cref="CliException">The run is not interactive, and neither a model nor <c>--yes</c> was
    /// given.</exception>
    private static ImmutableArray<AdoptRow> WantedOf(
        ImmutableArray<AdoptRow> rows, Options options, bool isPrivateNetwork, Session session)
    {
        var isNamed = options.Models.Length > 0;
        // Unless the user named it, skip a model that would be rejected for lacking a name or licence.
        var able = rows.Where(row => row.CanBeShared && (isNamed || row.IsLacking && !row.HasNoName
            && (options.Licence.Length > 0 || !row.HasNoLicence))).ToImmutableArray();
        var asks = session.CanAsk && !options.Yes;
        if (!asks && !isNamed && !options.Yes)
            throw new CliException(
                ExitCode.Usage, "usage",
                "specify the models to share, or --yes for all that the network lacks; 'weightswarm adopt --scan' " +
                "lists them");
        return asks && !able.IsEmpty ? AdoptQuestion.Ask(session, able, isPrivateNetwork) : able;
    }

    private static async Task<(List<AddResult> Results, ExitCode Worst)> AdoptAsync(
        DaemonConnection daemon, ImmutableArray<AdoptRow> rows, Options options, Session session)
    {
        var results = new List<AddResult>();
        var worst = ExitCode.Ok;
        foreach (var row in rows)
        {
            try
            {
                var request = new AdoptRequest { Model = Message(row.Model), Licence = options.Licence };
                results.Add(await AddCommand.FollowAsync(
                    session, () => daemon.Client.Adopt(request, daemon.Streaming())));
            }
            catch (RpcException e) when (!session.Cancellation.IsCancellationRequested && rows.Length > 1)
            {
                // One failure does not stop the other models from being shared.
                var error = DaemonErrors.From(e);
                session.Say($"{row.Title}: {error.Message}");
                if (worst == ExitCode.Ok) worst = error.ExitCode;
            }
        }
        return (results, worst);
    }

    /// <summary>Reports why named models are not being added. An incomplete model makes the command fail.</summary>
    private static ExitCode Explain(Session session, IEnumerable<AdoptRow> left)
    {
        var code = ExitCode.Ok;
        foreach (var row in left)
        {
            session.Say(row.IsShared ? $"{row.Title}: {row.StandingText}" : $"{row.Title} {row.Reason}");
            if (!row.IsShared) code = ExitCode.VerificationFailed;
        }
        return code;
    }

    private static FoundModelInfo Message(FoundModel model) => new()
    {
        Name = model.Name,
        Revision = model.Revision,
        Licence = model.Licence,
        Source = model.Source,
        Path = model.Path,
        Plain = model.IsPlain,
        WholeCommit = model.IsWholeCommit,
        Store = model.Store.Path,
        Files =
        {
            model.Files.Select(file => new FoundFileInfo
            {
                Path = file.Path,
                Place = file.Place,
                Bytes = (ulong)file.Bytes,
                Sha256 = file.Sha256,
            }),
        },
    };
}
