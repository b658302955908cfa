using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Core.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Builds the reply of the <c>why</c> command, which explains the planner's decisions about a model.</summary>
internal static class PlanExplanationMapper
{
    /// <summary>Explains every slice of a model in the snapshot's catalogue.</summary>
    public static IEnumerable<WhySlice> Map(SwarmSnapshot swarm, ModelReplicationSnapshot model, Instant now)
    {
        var (id, counter) = (model.Entry.ModelId, new SliceReplicaCounter(swarm.View!, now));
        var steps = swarm.Plan.Steps.Where(step => step.Model == id).ToLookup(step => step.Slice);
        for (var slice = 0; slice < model.Entry.Slices; slice++)
        {
            var count = counter.Explain(model, slice);
            var isHeld = swarm.Held.GetValueOrDefault(id)?.Contains(slice) == true;
            yield return new WhySlice
            {
                Slice = (uint)slice,
                Durable = (uint)count.Durable,
                Recent = (uint)count.Recent,
                Online = (uint)count.Online,
                Claims = (uint)count.Claims,
                Need = (uint)count.Need,
                Next = DescribeNextStep(steps[slice].FirstOrDefault(), isHeld, count),
                Copies =
                {
                    count.Copies.Select(copy => new WhyCopy
                    {
                        NodeId = copy.Node.ToString(),
                        Counted = copy.Counted,
                        Claim = !model.Holders.Any(h => h.Node == copy.Node && h.Verified.Contains(slice)),
                        Reason = StripVerdict(copy.Reason),
                    }),
                },
            };
        }
    }

    /// <summary>Removes a reason's "counted:" or "not counted:" prefix; the reply has its own field for it.</summary>
    private static string StripVerdict(string reason)
    {
        foreach (var verdict in new[] { "not counted: ", "counted: " })
            if (reason.StartsWith(verdict, StringComparison.Ordinal))
                return reason[verdict.Length..];
        return reason;
    }

    public static string Format(ReplicationPlanAction action) => action switch
    {
        ReplicationPlanAction.Take => "take",
        ReplicationPlanAction.Fetch => "fetch",
        ReplicationPlanAction.Cancel => "cancel",
        ReplicationPlanAction.Wait => "wait",
        ReplicationPlanAction.Blocked => "blocked",
        _ => "keep",
    };

    public static string Format(RepairUrgency urgency) => urgency == RepairUrgency.None ? "none" : $"U{(int)urgency}";

    private static string DescribeNextStep(ReplicationPlanStep? step, bool isHeld, SliceReplicaCount count)
    {
        // A node that already holds the slice has nothing to do.
        var hasNothingToDo = step?.Action == ReplicationPlanAction.Keep
            || step?.Action == ReplicationPlanAction.Blocked && isHeld;
        if (step is not null && !hasNothingToDo) return $"here: {Format(step.Action)}: {step.Reason}";
        if (count.Need == 0 && count.Claims == 0)
            return count.Durable >= count.Target ? "nothing to do: all copies exist"
                : "wait: the offline copies may still come back";
        return count.Need == 0 ? $"{count.Claims} being fetched"
            : $"{Plural.Format(count.Need, "more copy", "more copies")} needed; each other node decides whether to " +
                "make one";
    }
}
