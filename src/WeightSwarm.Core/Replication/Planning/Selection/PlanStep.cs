using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>What a line of the plan does.</summary>
public enum PlanAction
{
    /// <summary>Claim the slice and fetch it, now.</summary>
    Take,
    /// <summary>Being fetched.</summary>
    Fetch,
    /// <summary>A better claim exists: stop fetching.</summary>
    Cancel,
    /// <summary>Would take it, but others are before this node in the order, or the deficit is too young.</summary>
    Wait,
    /// <summary>Copies are wanted, and this node cannot help; the reason says why.</summary>
    Blocked,
    /// <summary>Held, and rightly so.</summary>
    Keep,
}

/// <summary>One decision about one slice, with its reason in words.</summary>
/// <param name="Action">What to do.</param>
/// <param name="Model">Model id.</param>
/// <param name="Slice">Which slice.</param>
/// <param name="Urgency">How hurried the deficit is.</param>
/// <param name="Bytes">What a copy of the slice takes on disk.</param>
/// <param name="Score">This node's rendezvous score for the slice.</param>
/// <param name="DueInMs">For <see cref="PlanAction.Wait"/>: milliseconds until this node would act; else 0.</param>
/// <param name="Reason">Why, in words for people.</param>
public sealed record PlanStep(
    PlanAction Action, Hash256 Model, int Slice, Urgency Urgency, long Bytes, ulong Score, long DueInMs, string Reason);
