using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Allocation;

/// <summary>
/// The space of each node that a <see cref="SpaceAllocation"/> has left, in bytes and by node index.
/// <para>A copy begins only on space that is certain: the published figures, which are rounded down, of the nodes that
/// are online or away as usual. A copy that has begun, or for which nodes have announced releases, may also count on
/// what the rounding hides, and on nodes that were seen in the last day. Without that margin, a short absence would
/// give its space to another copy.</para>
/// </summary>
internal sealed class NetworkFreeSpace
{
    private readonly PlannerNodeTable _nodes;
    private readonly long[] _free, _hidden, _freeing;
    // The models for which releases are announced, each with its result of GetJustFreedBytes.
    private readonly SortedDictionary<Hash256, long> _beneficiaries = [];

    public NetworkFreeSpace(PlannerNodeTable nodes, LocalPlacementLimits limits)
    {
        _nodes = nodes;
        _free = Array.ConvertAll(nodes.Nodes, node => node.FreeBytes);
        _hidden = Array.ConvertAll(_free, bytes => AdvertisedDiskSizeRounder.GetUpperBound(bytes) - bytes);
        _freeing = new long[nodes.Count];
        foreach (var model in nodes.View.Models)
            foreach (var intent in model.Intents)
                if (intent.Beneficiary is { } id)
                    _beneficiaries[id] = _beneficiaries.GetValueOrDefault(id)
                        + (IsJustCompleted(model, intent) ? model.Entry.GetSliceBytes(intent.Slice) : 0);
        DeductRecentClaims();
        if (nodes.Self >= 0 && limits.FreeBytes is { } own) (_free[nodes.Self], _hidden[nodes.Self]) = (own, 0);
    }

    /// <summary>The space that this node has now, and that no copy has been given.</summary>
    public long OwnBytes => _nodes.Self < 0 ? 0 : Math.Max(0, _free[_nodes.Self]);

    /// <summary>Returns the space that a copy may use, with or without what is yet to be freed.</summary>
    public long[] GetRoom(NextCopy copy, bool withFreeing)
    {
        var room = new long[_free.Length];
        var isBegun = copy.IsBegun || _beneficiaries.ContainsKey(copy.Model.View.Entry.ModelId);
        for (var node = 0; node < room.Length; node++)
            if (IsAvailable(node, isBegun))
                room[node] = _free[node] + (isBegun ? _hidden[node] : 0) + (withFreeing ? _freeing[node] : 0);
        return room;
    }

    /// <summary>
    /// Returns the bytes that nodes have just released for a copy. A node publishes a release at once, but its free
    /// space up to a minute later, so the figures may or may not include them.
    /// </summary>
    public long GetJustFreedBytes(NextCopy copy) => _beneficiaries.GetValueOrDefault(copy.Model.View.Entry.ModelId);

    // The word of a node on probation must not make others release anything.
    private bool IsJustCompleted(ModelView model, AnnouncedRelease intent)
    {
        var (timings, node) = (_nodes.Timings, _nodes.Find(intent.Ticket.Node));
        var publishedMs =
            intent.Ticket.IssuedMs + timings.ReleaseWaitMs + timings.ProofValidityMs + 2 * timings.HoldingGapMs;
        return _nodes.Now.UnixMs < publishedMs && node >= 0 && _nodes.IsInLine(node)
            && !model.IsStoredOn(intent.Ticket.Node, intent.Slice);
    }

    /// <summary>Whether a node takes replicas now, or will when it returns.</summary>
    private bool IsAvailable(int node, bool forBegunCopy)
    {
        var member = _nodes.Nodes[node];
        var latest = forBegunCopy ? NodeOnlineStatus.Recent : NodeOnlineStatus.Online;
        var isExpected = _nodes.Presences[node] <= latest || member.IsAwayAsUsual(_nodes.Now);
        return isExpected && member is { Draining: false, AcceptsNothingNew: false };
    }

    /// <summary>
    /// Returns the space of a model's fetches that do not count, because their slices are placed again.
    /// </summary>
    public void AddUncountedFetches(ModelAllocation model)
    {
        foreach (var (node, bytes) in model.UncountedFetches) _free[node] += bytes;
    }

    public void AddFreeing(SpareCopy copy)
    {
        foreach (var part in copy.Parts) _freeing[part.Node] += part.FreedBytes;
    }

    /// <summary>
    /// Gives space to a copy, and returns how many bytes of it are yet to be freed. A copy that must wait anyway takes
    /// those first, so that others can start.
    /// </summary>
    public long Take(CopyPlacement placement, bool withFreeing)
    {
        long awaited = 0;
        foreach (var (node, bytes) in placement.Used)
        {
            var later = withFreeing ? Math.Min(bytes, _freeing[node]) : 0;
            _freeing[node] -= later;
            _free[node] -= bytes - later;
            awaited += later;
        }
        return awaited;
    }

    /// <summary>A node publishes its claims at once, but its free space up to a minute later.</summary>
    private void DeductRecentClaims()
    {
        foreach (var model in _nodes.View.Models)
            foreach (var claim in model.Claims)
                if (claim.Slice < model.Entry.Slices && _nodes.Find(claim.Node) is >= 0 and var node
                    && claim.ClaimedMs >= _nodes.Nodes[node].DescribedMs)
                    _free[node] -= model.Entry.GetSliceBytes(claim.Slice);
    }
}
