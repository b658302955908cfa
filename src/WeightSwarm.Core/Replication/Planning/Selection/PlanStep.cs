using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>The action of a plan step.</summary>
public enum PlanAction
{
    /// <summary>Announce a fetch claim for the slice and start fetching it.</summary>
    Take,
    /// <summary>Continue fetching the slice.</summary>
    Fetch,
    /// <summary>Stop fetching, for example because a higher-ranked node is fetching the same slice.</summary>
    Cancel,
    /// <summary>Wait, because other nodes are ahead in line or the need for a replica is not confirmed yet.</summary>
    Wait,
    /// <summary>The slice needs replicas, but this node cannot take it.</summary>
    Blocked,
    /// <summary>Keep the slice.</summary>
    Keep,
}

/// <summary>A decision about one slice, with its reason.</summary>
/// <param name="Action">The planned action.</param>
/// <param name="Model">The model id.</param>
/// <param name="Slice">The slice index.</param>
/// <param name="Urgency">The urgency of the deficit.</param>
/// <param name="Bytes">The slice's size on disk.</param>
/// <param name="Score">This node's rendezvous score for the slice.</param>
/// <param name="DueInMs">For <see cref="PlanAction.Wait"/>, the time until this node would act; otherwise 0.</param>
/// <param name="Reason">The explanation for users.</param>
public sealed record PlanStep(
    PlanAction Action, Hash256 Model, int Slice, Urgency Urgency, long Bytes, ulong Score, long DueInMs, string Reason);
