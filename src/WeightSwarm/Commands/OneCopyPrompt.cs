using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>Asks whether a handover may leave models with fewer than two copies that count.</summary>
internal static class OneCopyPrompt
{
    /// <summary>Asks about a running handover on a terminal, and returns whether the owner has agreed.</summary>
    public static async Task<bool> AskAsync(CliSession session, IReadOnlyCollection<ScarceModel> models)
    {
        if (models.Count == 0 || !session.CanAsk) return false;
        Describe(session, models);
        if (!session.Confirm("Finish the handover anyway?")) return false;
        await AgreeAsync(session, models);
        return true;
    }

    /// <summary>Names each model with the copies that would remain; prints nothing if there is none.</summary>
    public static void Describe(CliSession session, IReadOnlyCollection<ScarceModel> models)
    {
        if (models.Count == 0) return;
        session.PrintMessage("Without this node, one failure could lose these models:");
        foreach (var model in models)
            session.PrintMessage(
                $"  {ModelLabels.Format(model.Model, model.Selection, DisplayFormatter.Abbreviate(model.Revision))}: "
                + (model.Copies == 1 ? "1 copy would remain" : $"{model.Copies} copies would remain, with new nodes"));
    }

    /// <summary>Gives the daemon the owner's consent; does nothing if there is no model.</summary>
    public static async Task AgreeAsync(CliSession session, IReadOnlyCollection<ScarceModel> models)
    {
        if (models.Count == 0) return;
        var request = new LeaveOneCopyRequest { Models = { models.Select(model => model.InfoHashV2) } };
        await session.CallAsync(daemon => daemon.Client.LeaveOneCopyAsync(request, daemon.Unary()));
    }
}
