using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// A peer's download whose progress this node verifies, being among the first in line to take it over. <c>TtlMs</c> is
/// how long the download counts as a replica in progress if it does not advance.
/// </summary>
internal sealed record PeerDownloadToVerify(ReplicaKey Claim, long TtlMs);

/// <summary>
/// Selects which other nodes must prove progress on the fetches they have announced. Only the first
/// <see cref="Challengers"/> nodes in line to take over a fetch ask for proof, so the cost does not grow with the
/// network. Other nodes trust the announcement. New fetches are not checked, since most finish quickly.
/// </summary>
internal sealed class DownloadProofSelector(PlannerNodeTable nodes, ReplicaPlacementRanker candidates)
{
    /// <summary>Number of nodes that verify the progress of one peer's download.</summary>
    public const int Challengers = 3;

    /// <summary>Maximum number of other nodes' fetches for which this node requests proof of progress.</summary>
    public const int MaxChecks = 256;

    private readonly List<PeerDownloadToVerify> _found = [];

    public IReadOnlyList<PeerDownloadToVerify> Found => _found;

    /// <summary>
    /// Adds the downloads of one slice that must be verified to <see cref="Found"/>. <paramref name="tally"/> must have
    /// just produced <paramref name="count"/>, leaving out this node's fetch. <paramref name="mayTake"/> returns
    /// whether this node could store the slice.
    /// </summary>
    public void Examine(ModelReplicaCounter tally, int slice, SliceReplicaTally count, Func<bool> mayTake)
    {
        if (count.NeedBeforeClaims == 0) return;
        var urgency = ReplicaDeficitCalculator.GetClass(count.Counts.Target, count.Counts.Recent);
        var ttl = nodes.Timings.GetFetchDelays(urgency).ClaimTtlMs;
        bool? isNext = null;
        foreach (var claim in tally.GetClaims(slice))
        {
            if (claim.Node == nodes.View.Self || _found.Count >= MaxChecks) continue;
            // A challenged claim stays selected, so that a later proof makes it count again.
            if (claim.IsSuspect || IsDue(claim, tally, ttl) && (isNext ??= mayTake() && IsNext(tally, slice, count)))
                _found.Add(new PeerDownloadToVerify(new ReplicaKey(claim.Node, tally.Model.Entry.ModelId, slice), ttl));
        }
    }

    private bool IsDue(FetchClaim claim, ModelReplicaCounter tally, long ttlMs) =>
        nodes.Now.MonotonicMs - claim.StartedMs >= ttlMs / 2 && tally.HasValidClaim(claim.Node);

    private bool IsNext(ModelReplicaCounter tally, int slice, SliceReplicaTally count)
    {
        candidates.SelectGroup(tally.Model.Entry, slice);
        var bytes = tally.Model.Entry.GetSliceBytes(slice);
        var workers = candidates.FindWorkersAhead(tally, count, bytes);
        // With a need that nobody covers, this node is about to fetch the slice whatever the claim is worth.
        if (count.Need > 0 && workers.GetTimeoutFactor(count) == 0) return false;
        // Workers do not take up the places, or a few dishonest ones could be each other's only challengers.
        return candidates.Peek(bytes).Rank - workers.Count < Challengers;
    }
}
