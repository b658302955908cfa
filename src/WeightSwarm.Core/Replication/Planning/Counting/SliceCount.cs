using System.Collections.Immutable;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>Why a copy is counted or not.</summary>
/// <param name="Node">The holder or claimer.</param>
/// <param name="Counted">Whether it counts as durable.</param>
/// <param name="Online">Whether it counts as online.</param>
/// <param name="Reason">In words for people.</param>
public sealed record CopyVerdict(NodeId Node, bool Counted, bool Online, string Reason);

/// <summary>The counts of one slice.</summary>
/// <param name="Target">Wanted copies (N).</param>
/// <param name="Durable">Counted copies whose holder is present or within its grace (D).</param>
/// <param name="Recent">Counted copies seen within the recent window (R).</param>
/// <param name="Online">Counted copies seen within the online window (O).</param>
/// <param name="Claims">Valid, progressing claims (P).</param>
/// <param name="Need">Copies that are still to be taken on.</param>
/// <param name="Urgency">How hurried that is.</param>
/// <param name="Copies">A verdict for every holder, ordered by node id.</param>
public sealed record SliceCount(
    int Target, int Durable, int Recent, int Online, int Claims, int Need, Urgency Urgency,
    ImmutableArray<CopyVerdict> Copies);
