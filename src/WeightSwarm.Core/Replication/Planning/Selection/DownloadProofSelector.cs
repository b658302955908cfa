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
internal sealed class DownloadProofSelector(PlannerNodeTable nodes, ReplicaPlacementRanker ranker)
{
    /// <summary>Number of nodes that verify the progress of one peer's download.</summary>
    public const int Challengers = 3;

    /// <summary>Maximum number of other nodes' fetches for which this node requests proof of progress.</summary>
    public const int MaxChecks = 256;

    private readonly List<PeerDownloadToVerify> _found = [];

    public IReadOnlyList<PeerDownloadToVerify> Found => _found;

    /// <summary>
    /// Adds the downloads of one slice that must be verified to <see cref="Found"/>. <paramref name="counted"/> leaves
    /// out this node's fetch. <paramref name="mayTake"/> returns whether this node could store the slice.
    /// </summary>
    public void Examine(CountedSlice counted, Func<bool> mayTake)
    {
        var (slice, tally) = (counted.Slice, counted.Tally);
        if (tally.NeedBeforeClaims == 0) return;
        var urgency = ReplicaDeficitCalculator.GetClass(tally.Counts.Target, tally.Counts.Recent);
        var ttl = nodes.Timings.GetFetchDelays(urgency).ClaimTtlMs;
        bool? isNext = null;
        foreach (var claim in counted.Counter.GetClaims(slice))
        {
            if (claim.Node == nodes.View.Self || _found.Count >= MaxChecks) continue;
            // A challenged claim stays selected, so that a later proof makes it count again.
            if (!claim.IsSuspect)
            {
                if (!IsDue(claim, counted, ttl)) continue;
                isNext ??= mayTake() && IsNext(counted);
                if (!isNext.Value) continue;
            }
            _found.Add(new PeerDownloadToVerify(new ReplicaKey(claim.Node, counted.Model.Entry.ModelId, slice), ttl));
        }
    }

    private bool IsDue(FetchClaim claim, CountedSlice counted, long ttlMs) =>
        nodes.Now.MonotonicMs - claim.StartedMs >= ttlMs / 2 && counted.HasValidClaim(claim.Node);

    private bool IsNext(CountedSlice counted)
    {
        var (slice, tally) = (counted.Slice, counted.Tally);
        ranker.SelectGroup(counted.Model.Entry, slice);
        var bytes = counted.Model.Entry.GetSliceBytes(slice);
        var workers = ranker.FindWorkersAhead(counted, bytes);
        // With a need that nobody covers, this node is about to fetch the slice whatever the claim is worth.
        if (tally.Need > 0 && workers.GetTimeoutFactor(tally, tally.Need) == 0) return false;
        // Workers do not take up the places, or a few dishonest ones could be each other's only challengers.
        return ranker.Peek(counted.Marks, bytes).Rank - workers.Count < Challengers;
    }
}
