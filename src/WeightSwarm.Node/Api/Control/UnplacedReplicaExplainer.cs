using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// Explains, in <c>plan</c> and <c>why</c> replies, that no node will store a needed replica or that a holder cannot be
/// reached.
/// </summary>
internal static class UnplacedReplicaExplainer
{
    private const string Prefix = "no node will take a copy: ";

    public static void AddTo(PlanLine blocked, ModelReplicationSnapshot model, UnplaceableSliceFinder unwanted)
    {
        if (blocked.FirstSlice < model.Entry.Slices && unwanted.Find(model, (int)blocked.FirstSlice) is { } failure)
            blocked.Reason += $"; {Prefix}{failure.Text}";
    }

    public static void AddTo(
        PeerReachability reach, ModelReplicationSnapshot model, WhyReply reply, Instant now, string portAdvice)
    {
        var unwanted = new UnplaceableSliceFinder(reach.View, now, reach.Connectivity);
        var unreachable = reach.Check(model).Holders.Where(h => h.Reason != UnreachableReason.DiskMissing)
            .ToDictionary(h => h.Node.ToString(), h => h.Reason);
        foreach (var slice in reply.Slices)
        {
            var failure = unwanted.Find(model, (int)slice.Slice);
            if (failure is not null)
                slice.Next = slice.Next.StartsWith("here: ", StringComparison.Ordinal)
                    ? $"{slice.Next}; {Prefix}{failure.Text}" : Prefix + failure.Text;
            var copies = slice.Copies.Where(copy => !copy.Claim).ToList();
            // The planner still counts a copy as online for some minutes after its node has gone.
            slice.Online = (uint)model.Holders.Count(holder => reach.IsOnline(holder, (int)slice.Slice)
                && copies.Exists(copy => copy.Counted && copy.NodeId == holder.Node.ToString()));
            var lacksPath = false;
            foreach (var copy in copies)
            {
                // The reason of an offline holder already says so.
                if (!unreachable.TryGetValue(copy.NodeId, out var why) || why == UnreachableReason.Offline) continue;
                lacksPath |= why == UnreachableReason.NoPath;
                copy.Reason += "; cannot be reached from this node" + (why == UnreachableReason.NoPath
                    ? ": both nodes have closed ports, and no relay connects them"
                    : ", which is not connected to any peer");
            }
            var isUnrestorable = copies.Count > 0 && copies.TrueForAll(copy => unreachable.ContainsKey(copy.NodeId));
            if (isUnrestorable) slice.Next += "; no holder can be reached, so this node cannot restore this part";
            if (isUnrestorable && lacksPath || failure is { LacksPath: true })
                slice.Next += $". {UnreachableHolderDiagnostics.GetRemedy(reach, portAdvice)}";
        }
    }
}
