namespace WeightSwarm.Core.Replication.Planning.Ranking;

/// <summary>
/// Ranks the nodes that could store a model slice so as to spread replicas across autonomous systems and countries.
/// Nodes whose location is below its replica limits come first, in <see cref="Allocation.PlacementOrder"/>. Once
/// ranked, a node is assumed to hold a replica, so the order of the rest stays the same when it really starts fetching.
/// </summary>
/// <param name="candidates">Positions in the node index, ascending.</param>
/// <param name="scores">The sort key of each candidate.</param>
/// <param name="eligible">Whether each candidate is eligible.</param>
/// <param name="self">This node's position in the node index, or -1.</param>
internal sealed class LocationAwareRanking(int[] candidates, ulong[] scores, bool[] eligible, int self)
{
    private readonly ulong[] _keys = new ulong[scores.Length + 1];
    // Candidate indexes ordered by score. The index after the last candidate denotes this node.
    private readonly int[] _byScore = new int[scores.Length + 1];
    private readonly int[] _waiting = new int[scores.Length + 1];
    private readonly int[] _ahead = new int[scores.Length];

    /// <summary>Sorts the candidate nodes and this node by rendezvous score. Call it whenever scores change.</summary>
    public void Sort(ulong ownScore)
    {
        scores.CopyTo(_keys, 0);
        _keys[^1] = ownScore;
        for (var i = 0; i < _byScore.Length; i++) _byScore[i] = i;
        Array.Sort(_keys, _byScore);
        // The sort is not stable, so break ties by node id.
        for (int start = 0, end; start < _keys.Length; start = end)
        {
            end = start + 1;
            while (end < _keys.Length && _keys[end] == _keys[start]) end++;
            if (end - start > 1) _byScore.AsSpan(start, end - start).Sort((a, b) => GetNode(a).CompareTo(GetNode(b)));
        }
    }

    /// <summary>
    /// Fills in this node's rank, and the replica limit, if any, that its location has reached.
    /// <paramref name="locations"/> has the slice's replicas per location, including those being fetched.
    /// </summary>
    public FetchCandidateRank RankSelf(FetchCandidateRank rank, LocationReplicaCounts locations)
    {
        var waiting = CollectEligible();
        int ahead = 0, lessCrowded = 0;
        var crowding = ExceededLocationLimits.None;
        while (!RankUpTo(locations, crowding, ref waiting, ref ahead))
        {
            crowding++;
            lessCrowded = ahead;
        }
        for (var i = 0; i < ahead; i++) locations.Remove(_ahead[i]);
        return rank with
        {
            Rank = ahead,
            Location = locations.Explain(self, crowding),
            PassesToYield = lessCrowded > 0 ? FetchCandidateRank.PassesToBeSeen : 0,
        };
    }

    private int GetNode(int candidate) => candidate == candidates.Length ? self : candidates[candidate];

    private int CollectEligible()
    {
        var rank = 0;
        foreach (var candidate in _byScore)
            if (candidate == candidates.Length) _waiting[rank++] = self;
            else if (eligible[candidate]) _waiting[rank++] = candidates[candidate];
        return rank;
    }

    /// <summary>
    /// Ranks the waiting nodes ahead of this one, but skips those that exceed more location limits than
    /// <paramref name="maxCrowding"/>. Stops and returns true when this node would be next.
    /// </summary>
    private bool RankUpTo(
        LocationReplicaCounts locations, ExceededLocationLimits maxCrowding, ref int waiting, ref int ahead)
    {
        var left = 0;
        for (var i = 0; i < waiting; i++)
        {
            var node = _waiting[i];
            if (locations.GetCrowding(node) > maxCrowding)
            {
                _waiting[left++] = node;
                continue;
            }
            if (node == self) return true;
            locations.Add(node);
            _ahead[ahead++] = node;
        }
        waiting = left;
        return false;
    }
}
