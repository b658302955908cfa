using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Adding;
using WeightSwarm.Import.Dependencies;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>The steps of <c>add</c>, for a local path and for downloads.</summary>
internal sealed class AddRunner(AddCommand.Options options, CliSession session, DaemonConnection daemon)
{
    private readonly bool _isLocal = options.Models.Length == 0, _asksUser = AddCommand.ShouldConfirm(options, session);

    // The requests that could not be previewed, and the exit code of the first model that was not added.
    private readonly List<PreviewInfo> _failures = [];
    private ExitCode? _firstError;

    /// <summary>Previews the models, asks the user, and then adds them and the models that they need.</summary>
    /// <exception cref="CommandException">The user did not confirm, or interrupted the command.</exception>
    public static async Task<ExitCode> RunAsync(AddCommand.Options options, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        return await new AddRunner(options, session, daemon).RunStepsAsync();
    }

    private async Task<ExitCode> RunStepsAsync()
    {
        var requests = CreateRequests();
        var preview = await PreviewAsync(requests);
        var needed = ListNeeded(preview);
        var shown = new PreviewReply(preview) { Models = { options.WithNeeded ? needed : [], _failures } };
        if (options.DryRun) return AddModelPreviewReport.Print(session, shown);

        if (_asksUser && shown.Models.Any(WouldPublish)) Confirm(shown);
        else foreach (var failure in _failures) session.PrintMessage(FormatFailure(failure));
        if (!options.WithNeeded && !ConfirmNeeded(shown, needed)) needed.Clear();

        var added = _isLocal ? await AddPathsAsync(preview) : [];
        var downloads = ListDownloads(requests, needed);
        var code = downloads.Count == 0 ? AddedModelsReport.Print(session, added)
            : await HubAddRunner.FetchAsync(daemon, session, downloads, added);
        return _firstError ?? code;
    }

    private List<AddRequest> CreateRequests()
    {
        if (!_isLocal) return [.. options.Models.Select(model => HubAddRunner.CreateRequest(options, model, session))];
        if (options.Request.Name.Length == 0) options.Request.Hub = LocalModelSurvey.ReadHubEnvironment(session);
        return [options.Request];
    }

    /// <exception cref="CommandException">No model can be previewed. The error lists all of them.</exception>
    private async Task<PreviewReply> PreviewAsync(List<AddRequest> requests)
    {
        // A path without a name may contain several models, and their guessed names must be checked.
        if (!options.DryRun && !_asksUser && !options.WithNeeded && !(_isLocal && options.Request.Name.Length == 0))
            return new PreviewReply { Models = { requests.Select(one => new PreviewInfo { Path = one.Path }) } };
        var mayAsk = _asksUser && !options.DryRun;
        var neededFrom = options.WithNeeded || (mayAsk && LocalModelSurvey.MayAskHub(session)) ? CreateSource() : null;
        var preview = new PreviewReply();
        foreach (var request in requests)
            try
            {
                var query = new AddRequest(request) { NeededFrom = neededFrom };
                preview.MergeFrom(await JobWaitReasonPrinter.PreviewAsync(daemon, session, query));
            }
            catch (RpcException e) when (requests.Count > 1 && DaemonErrorMapper.From(e) is
            { ExitCode: not (ExitCode.Interrupted or ExitCode.DaemonUnreachable) } error)
            {
                var problem = new PreviewProblem
                {
                    Code = error.CodeName,
                    Message = error.Message,
                    ExitCode = (uint)error.ExitCode,
                };
                _failures.Add(new PreviewInfo { Path = request.Path, Problem = problem });
                _firstError ??= error.ExitCode;
            }
        if (_failures.Count == requests.Count)
            throw new CommandException(ToError(_failures[0].Problem), FormatFailure(_failures[0]))
            {
                Details = _failures[1..].ConvertAll(FormatFailure),
            };
        // The user is not asked about a model that would be rejected.
        if (mayAsk)
            foreach (var model in preview.Models) model.Problem ??= model.Obstacle;
        return preview;
    }

    /// <summary>Returns the needed models that the network lacks and that can be added. Warns about the rest.</summary>
    private List<PreviewInfo> ListNeeded(PreviewReply preview)
    {
        if (preview.Needed is not { } needed) return [];
        foreach (var problem in needed.Problems.Distinct()) session.PrintMessage(problem);
        var named = options.Models.Select(DependencyWalk.GetKey);
        return [.. needed.Models.ExceptBy(named, model => DependencyWalk.GetKey(model.Reference))];
    }

    // A catalogued download is already public. Local files that only resemble a catalogued model may not be.
    private bool WouldPublish(PreviewInfo model) =>
        model.Problem is null && (_isLocal ? !model.Held : model.Alike.Length == 0);

    private void Confirm(PreviewReply preview)
    {
        AddModelPreviewReport.Write(session.Terminal.CreateErrorOutput(session.IsWide), preview);
        session.PrintMessage(PrePublishNotices.DescribeAudience(preview.PrivateNetwork));
        var question = preview.Models.Any(model => model.Problem is not null) ? "Publish those that can be added?"
            : preview.Models.Count == 1 ? "Publish it?" : "Publish them?";
        if (!session.Confirm(question)) throw new CommandException(ErrorCode.NotConfirmed, "nothing was published");
    }

    private bool ConfirmNeeded(PreviewReply preview, List<PreviewInfo> needed)
    {
        if (!_asksUser || needed.Count == 0) return false;
        var text = session.Terminal.CreateErrorOutput(session.IsWide);
        foreach (var model in needed)
            text.Line(
                $"It also needs {model.Reference}, which the network does not have: " +
                $"{ByteSize.FormatCompact(model.Bytes)}, {DisplayFormatter.OrDash(model.Licence)}");
        AddModelPreviewReport.WriteDependencies(text, preview, needed);
        session.PrintMessage(PrePublishNotices.DescribeAudience(preview.PrivateNetwork));
        return session.Confirm(needed.Count == 1 ? "Publish that too?" : "Publish those too?");
    }

    private async Task<List<AddResult>> AddPathsAsync(PreviewReply preview)
    {
        List<AddResult> added = [];
        foreach (var model in preview.Models)
            try
            {
                if (model.Problem is { } problem) throw ToError(problem);
                var isConfirmed = !model.NameGuessed || _asksUser
                    || await LocalModelSurvey.IsNameKnownAsync(daemon, session, model);
                var request = new AddRequest(options.Request)
                {
                    Path = model.Path,
                    NameUnconfirmed = !isConfirmed,
                    Unnamed = model.Unnamed,
                };
                added.Add(await AddCommand.FollowAsync(session, () => daemon.Client.Add(request, daemon.Streaming())));
            }
            catch (Exception e) when (preview.Models.Count > 1
                && DaemonErrorMapper.TryFrom(e) is { ExitCode: not ExitCode.Interrupted } error)
            {
                // One failure does not stop the other models from being added.
                session.PrintMessage(AddModelPreviewReport.FormatProblem(model.Path, error.Message));
                _firstError ??= error.ExitCode;
            }
        return added;
    }

    private List<AddRequest> ListDownloads(List<AddRequest> requests, List<PreviewInfo> needed) =>
    [
        .. requests.Where(request => !_isLocal && !_failures.Exists(failure => failure.Path == request.Path)),
        .. needed.Select(
            model => AddRequestMapper.CreateNeededRequest(model.Reference, CreateSource(), options.Request.Copies)),
    ];

    // Without --with-needed, the user is asked about each dependency, and sees there that one is gated.
    private HubSource CreateSource() => new(HubAddRunner.CreateSource("", options.Hub, session))
    {
        SkipGated = options.WithNeeded && !options.Group.Gated,
    };

    private static CommandException ToError(PreviewProblem problem) =>
        CommandException.FromDaemon((ExitCode)problem.ExitCode, problem.Code, problem.Message);

    private static string FormatFailure(PreviewInfo model) =>
        AddModelPreviewReport.FormatProblem(model.Path, model.Problem.Message);
}
