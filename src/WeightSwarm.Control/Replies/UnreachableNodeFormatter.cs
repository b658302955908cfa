using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;
using ModelHealth = WeightSwarm.V1.ModelHealth;

namespace WeightSwarm.Control.Replies;

/// <summary>
/// Describes the nodes that store a model but cannot be reached from this one, for the CLI and the dashboard.
/// </summary>
public static class UnreachableNodeFormatter
{
    /// <summary>Reason code for a holder that is online but cannot be reached directly or through a relay.</summary>
    public const string NoPath = "no-path";

    private const string Offline = "offline", CutOff = "cut-off", DiskMissing = "disk-missing";
    private const string Paused = "paused", Unchecked = "unchecked";

    /// <summary>Formats the nodes that store a model: "the holders abc, def, ghi and 2 more".</summary>
    public static string FormatHolders(IReadOnlyCollection<string> nodes) =>
        $"the node{(nodes.Count == 1 ? "" : "s")} {SentenceFormatter.JoinFirst([.. nodes])}";

    /// <summary>Formats the holders to which a node has no path. The status must have a <c>Reach</c>.</summary>
    public static string FormatHolders(StatusReply status) => FormatHolders([.. status.Reach.UnreachableHolders.Select(
        (id, index) => NodeName.Format(status.UnreachableNames.ElementAtOrDefault(index) ?? "", id))]);

    /// <summary>Describes the models' holders that are online but cannot be reached from this node.</summary>
    public static IReadOnlyList<string> ListWithoutPath(IEnumerable<ModelHealth> models) =>
    [
        .. models.SelectMany(model => model.UnreachableHolders).Where(holder => holder.Reason == NoPath)
            .Select(Describe).Distinct(),
    ];

    /// <summary>
    /// Explains why a model cannot be restored here; null if every part is on a node that this one can reach.
    /// </summary>
    public static string? ExplainUnrestorable(ModelHealth model)
    {
        if (model.SlicesUnreachable == 0) return null;
        if (model.GetCondition() == ModelCondition.DiskMissing && model.GetObstacle() is { Length: > 0 } obstacle)
            return $"cannot be restored here now, because {obstacle}";
        var parts = model.SlicesUnreachable == model.Slices ? ""
            : $" for {model.SlicesUnreachable} of its {model.Slices} parts";
        var holders = model.UnreachableHolders.Select(holder => $"{Describe(holder)}: " + holder.Reason switch
        {
            NoPath => "no path",
            Offline => "offline",
            DiskMissing => "disk missing",
            Paused or Unchecked => holder.Reason,
            _ => "not connected",
        });
        return $"cannot be restored here now, because no copy can be reached{parts} " +
            $"({SentenceFormatter.JoinFirst([.. holders])})";
    }

    /// <summary>Returns the ids of the holders that are online, but have the model on a missing disk.</summary>
    public static IReadOnlyList<string> ListWithMissingDisk(ModelHealth model) =>
        [.. model.UnreachableHolders.Where(holder => holder.Reason == DiskMissing).Select(holder => holder.NodeId)];

    internal static UnreachableHolder Map((NodeId Node, UnreachableReason Reason) holder, SwarmView view) => new()
    {
        NodeId = holder.Node.ToString(),
        NodeName = view.GetName(holder.Node),
        Reason = holder.Reason switch
        {
            UnreachableReason.NoPath => NoPath,
            UnreachableReason.Offline => Offline,
            UnreachableReason.DiskMissing => DiskMissing,
            UnreachableReason.Paused => Paused,
            UnreachableReason.Silent => Unchecked,
            _ => CutOff,
        },
    };

    private static string Describe(UnreachableHolder holder) => NodeName.Format(holder.NodeName, holder.NodeId);
}
