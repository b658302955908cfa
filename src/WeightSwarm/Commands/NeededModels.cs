using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>Finds the dependencies of added models that the network does not have, and offers to add them.</summary>
internal static class NeededModels
{
    private const int Max = 16;

    /// <summary>Previews the missing dependencies, transitively, and warns about any that cannot be added.</summary>
    /// <param name="daemon">The daemon, which queries Hugging Face.</param>
    /// <param name="session">The session that prints warnings.</param>
    /// <param name="preview">The models being added.</param>
    /// <param name="requestOf">Creates the add request for a model name.</param>
    public static async Task<IReadOnlyList<PreviewInfo>> FindAsync(
        DaemonConnection daemon, Session session, PreviewReply preview, Func<string, AddRequest> requestOf)
    {
        var found = new List<PreviewInfo>();
        var seen = preview.Models.Select(model => model.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var open = new Queue<PreviewInfo>(preview.Models);
        while (open.TryDequeue(out var model))
            foreach (var needed in model.Needed.Where(NeededText.IsMissing))
            {
                if (found.Count == Max || !seen.Add(needed.Model)) continue;
                if (await LookAsync(daemon, session, model, needed, requestOf) is not { } further) continue;
                found.Add(further);
                open.Enqueue(further);
            }
        return found;
    }

    /// <summary>Asks whether to add the dependencies too. Returns false if there are none.</summary>
    public static bool AreWanted(Session session, IReadOnlyList<PreviewInfo> needed)
    {
        if (needed.Count == 0) return false;
        var text = session.Terminal.Aside();
        foreach (var model in needed)
            text.Line(
                $"It also needs {model.Name}, which the network does not have: {ByteSize.FormatCompact(model.Bytes)}, "
                    + Words.OrDash(model.Licence));
        return AddCommand.IsYes(session, needed.Count == 1 ? "Publish that too?" : "Publish those too?");
    }

    private static async Task<PreviewInfo?> LookAsync(
        DaemonConnection daemon, Session session, PreviewInfo model, NeededInfo needed,
        Func<string, AddRequest> requestOf)
    {
        try
        {
            return (await daemon.Client.PreviewAsync(requestOf(needed.Model), daemon.Streaming())).Models[0];
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            session.Say(
                $"{(model.Name.Length > 0 ? model.Name : model.Path)} needs {NeededText.Name(needed)}, which cannot " +
                $"be added: {DaemonErrors.From(e).Message}");
            return null;
        }
    }
}
