using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Adding;
using WeightSwarm.Import.Dependencies;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>Asks the daemon which models the added ones need but the network lacks, and offers to add them.</summary>
internal static class MissingModelDependencies
{
    /// <summary>Makes a preview include them, if <c>--with-needed</c> is given or the user can be asked.</summary>
    public static AddRequest Include(AddRequest request, AddCommand.Options options, CliSession session)
    {
        var mayAsk = AddCommand.ShouldConfirm(options, session) && !options.DryRun
            && LocalModelSurvey.MayAskHub(session);
        if (!options.WithNeeded && !mayAsk) return request;
        return new AddRequest(request) { NeededFrom = CreateSource(options, session) };
    }

    /// <summary>Returns those that can be added, from one or more merged previews, and warns about the rest.</summary>
    public static IReadOnlyList<PreviewInfo> Read(PreviewReply preview, AddCommand.Options options, CliSession session)
    {
        if (preview.Needed is not { } needed) return [];
        foreach (var problem in needed.Problems.Distinct()) session.PrintMessage(problem);
        var named = options.Models.Select(DependencyWalk.GetKey);
        return [.. needed.Models.ExceptBy(named, model => DependencyWalk.GetKey(model.Reference))];
    }

    /// <summary>Creates the requests that add them.</summary>
    public static IEnumerable<AddRequest> CreateRequests(
        IEnumerable<PreviewInfo> needed, AddCommand.Options options, CliSession session) =>
        needed.Select(model => AddRequestMapper.CreateNeededRequest(
            model.Reference, CreateSource(options, session), options.Request.Copies));

    /// <summary>Previews the dependencies like any other model, and asks whether to add them; false if none.</summary>
    public static bool AskToAdd(CliSession session, PreviewReply preview, IReadOnlyList<PreviewInfo> needed)
    {
        if (needed.Count == 0) return false;
        var text = session.Terminal.CreateErrorOutput(session.IsWide);
        foreach (var model in needed)
            text.Line(
                $"It also needs {model.Reference}, which the network does not have: " +
                $"{ByteSize.FormatCompact(model.Bytes)}, {DisplayFormatter.OrDash(model.Licence)}");
        AddModelPreviewReport.WriteDependencies(text, preview, needed);
        session.PrintMessage(PrePublishNotices.DescribeAudience(preview.PrivateNetwork));
        return session.Confirm(needed.Count == 1 ? "Publish that too?" : "Publish those too?");
    }

    // Without --with-needed, the user is asked about each dependency, and sees there that one is gated.
    private static HubSource CreateSource(AddCommand.Options options, CliSession session) =>
        new(HubAddRunner.CreateSource("", options.Hub, session))
        {
            SkipGated = options.WithNeeded && !options.Group.Gated,
        };
}
