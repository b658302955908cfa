using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Core.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Explains, in <c>plan</c> and <c>why</c> replies, that no node will store a needed replica.</summary>
internal static class ReplicaPlacementFailureNotes
{
    private const string Prefix = "no node will take a copy: ";

    public static void AddTo(SwarmCore core, PlanReply reply, Instant now)
    {
        if (core.View is not { } view) return;
        var unwanted = new UnplaceableSliceFinder(view, now);
        foreach (var line in reply.Lines.Where(line => line.Action == "blocked"))
        {
            var model = view.Models.FirstOrDefault(
                m => m.Entry.Model == line.Model && m.Entry.Revision == line.Revision);
            if (model is null || line.FirstSlice >= model.Entry.Slices) continue;
            if (unwanted.Explain(model, (int)line.FirstSlice) is { } reason) line.Reason += $"; {Prefix}{reason}";
        }
    }

    public static void AddTo(SwarmCore core, ModelReplicationSnapshot model, WhyReply reply, Instant now)
    {
        if (core.View is not { } view) return;
        var unwanted = new UnplaceableSliceFinder(view, now);
        foreach (var slice in reply.Slices.Where(slice => slice.Need > 0))
            if (unwanted.Explain(model, (int)slice.Slice) is { } reason)
                slice.Next = slice.Next.StartsWith("here: ", StringComparison.Ordinal)
                    ? $"{slice.Next}; {Prefix}{reason}" : Prefix + reason;
    }
}
