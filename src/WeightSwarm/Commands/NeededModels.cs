using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>The models without which those that are added do not run, and which nobody keeps: adds them, too.</summary>
internal static class NeededModels
{
    private const int Max = 16;

    /// <summary>
    /// What adding them would come to, with what they need themselves. Of one that cannot be had it says why.
    /// </summary>
    /// <param name="daemon">Asks the hub.</param>
    /// <param name="session">Where it says so.</param>
    /// <param name="preview">What is to be added anyway.</param>
    /// <param name="requestOf">How one is added that has this name.</param>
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

    /// <summary>Asks whether they are to be added, too; false where there are none.</summary>
    public static bool AreWanted(Session session, IReadOnlyList<PreviewInfo> needed)
    {
        if (needed.Count == 0) return false;
        var text = session.Terminal.Aside();
        foreach (var model in needed)
            text.Line(
                $"To run, it also needs {model.Name}, which nobody keeps: {ByteSize.FormatCompact(model.Bytes)}, "
                    + Words.OrDash(model.Licence));
        return AddCommand.IsYes(session, needed.Count == 1 ? "Publish that, too?" : "Publish those, too?");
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
                $"{(model.Name.Length > 0 ? model.Name : model.Path)} needs {NeededText.Name(needed)} to run, which "
                    + $"cannot be added: {DaemonErrors.From(e).Message}");
            return null;
        }
    }
}
