using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>What the planner tells this node to do about one model slice.</summary>
public enum ReplicationPlanAction
{
    /// <summary>Announce to other nodes that this node will fetch the model slice, and start fetching.</summary>
    Take,
    /// <summary>Continue fetching the model slice.</summary>
    Fetch,
    /// <summary>Stop fetching, for example because a node ahead in line is fetching the same model slice.</summary>
    Cancel,
    /// <summary>Wait, because other nodes are ahead in line or the need for a replica is not confirmed yet.</summary>
    Wait,
    /// <summary>The model slice needs more replicas, but this node cannot store one.</summary>
    Blocked,
    /// <summary>Keep storing the model slice.</summary>
    Keep,
}

/// <summary>
/// A decision about one model slice, with the reason to show to users. <c>Bytes</c> is the slice's size on disk and
/// <c>Score</c> is this node's rendezvous hash for it. For <see cref="ReplicationPlanAction.Wait"/>, <c>DueInMs</c> is
/// the time until this node would act; otherwise it is 0.
/// </summary>
public sealed record ReplicationPlanStep(
    ReplicationPlanAction Action, Hash256 Model, int Slice, RepairUrgency Urgency, long Bytes, ulong Score,
    long DueInMs, string Reason);
