using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Replies;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>Finds models that the added models need but the network lacks, and offers to add them.</summary>
internal static class MissingModelDependencies
{
    private const int MaxModels = 16;

    /// <summary>Previews the missing dependencies, transitively, and warns about any that cannot be added.</summary>
    public static async Task<IReadOnlyList<PreviewInfo>> FindAsync(
        DaemonConnection daemon, CliSession session, PreviewReply preview, Func<string, AddRequest> createRequest)
    {
        var found = new List<PreviewInfo>();
        var seen = preview.Models.Select(model => model.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var pending = new Queue<PreviewInfo>(preview.Models);
        while (pending.TryDequeue(out var model))
            foreach (var needed in model.Needed.Where(ReplyStateReader.IsMissing))
            {
                if (found.Count == MaxModels || !seen.Add(needed.Model)) continue;
                if (await TryPreviewAsync(daemon, session, model, needed, createRequest) is not { } dependency)
                    continue;
                found.Add(dependency);
                pending.Enqueue(dependency);
            }
        return found;
    }

    /// <summary>Asks whether to add the dependencies too. Returns false if there are none.</summary>
    public static bool AskToAdd(CliSession session, IReadOnlyList<PreviewInfo> needed)
    {
        if (needed.Count == 0) return false;
        var text = session.Terminal.CreateErrorOutput();
        foreach (var model in needed)
            text.Line(
                $"It also needs {model.Name}, which the network does not have: {ByteSize.FormatCompact(model.Bytes)}, "
                    + DisplayFormatter.OrDash(model.Licence));
        return session.Confirm(needed.Count == 1 ? "Publish that too?" : "Publish those too?");
    }

    private static async Task<PreviewInfo?> TryPreviewAsync(
        DaemonConnection daemon, CliSession session, PreviewInfo model, NeededInfo needed,
        Func<string, AddRequest> createRequest)
    {
        try
        {
            return (await JobWaitReasonPrinter.PreviewAsync(daemon, session, createRequest(needed.Model))).Models[0];
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            session.PrintMessage(
                $"{(model.Name.Length > 0 ? model.Name : model.Path)} needs " +
                $"{ModelDependencyFormatter.FormatName(needed)}, which cannot be added: " +
                $"{DaemonErrorMapper.From(e).Message}");
            return null;
        }
    }
}
