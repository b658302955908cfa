using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Simulation.Churn;

/// <summary>Builds the view that every node of a <see cref="ChurnWorld"/> shares, for Core's planner.</summary>
internal sealed class ChurnViews(ChurnWorld world)
{
    private readonly ImmutableArray<ModelSlicesOnNode>[] _holders =
        new ImmutableArray<ModelSlicesOnNode>[world.Catalogue.Models.Length];
    private readonly int[] _holderCounts = new int[world.Slices.Length];
    // A claim stays in the view after it is fulfilled, until its record expires. The latest per node is enough.
    private readonly List<(FetchClaim Claim, long ExpiresMs)>[] _fulfilled =
        [.. world.Catalogue.Models.Select(_ => new List<(FetchClaim, long)>())];
    private readonly List<NodeView?> _members = [];
    private ImmutableSortedDictionary<NodeId, NodeView> _nodes =
        ImmutableSortedDictionary<NodeId, NodeView>.Empty;

    /// <summary>Must be called whenever a slice gains or loses a holder.</summary>
    public void OnSliceChanged(int number, ChurnSlice slice)
    {
        if (_holderCounts[number] == slice.Holders.Count) return;
        _holderCounts[number] = slice.Holders.Count;
        _holders[slice.Model.Number] = default;
    }

    public void OnFulfilled(Transfer transfer)
    {
        var claim = ToClaim(transfer);
        var known = _fulfilled[world.Slices[transfer.Slice].Model.Number];
        known.RemoveAll(other => other.Claim.Node == claim.Node || other.ExpiresMs < world.NowMs);
        known.Add((claim, world.NowMs + world.Timings.GetFetchDelays(transfer.Urgency).ClaimTtlMs));
    }

    /// <summary>Returns a view of all nodes and the given models.</summary>
    public SwarmView Build(NodeId self, IEnumerable<ChurnModel> models) => new()
    {
        Version = 0,
        Self = self,
        Policy = world.Setting.Policy,
        EpochSalt = ChurnCatalogue.Salt,
        Nodes = UpdateNodes(),
        Models = [.. models.Select(BuildModel).OrderBy(model => model.Entry.ModelId)],
    };

    public ImmutableArray<ModelSlicesOnNode> GetHolders(ChurnModel model)
    {
        if (!_holders[model.Number].IsDefault) return _holders[model.Number];
        var held = new Dictionary<int, byte[]>();
        for (var slice = 0; slice < model.Slices; slice++)
            foreach (var holder in world.Slices[model.FirstSlice + slice].Holders)
            {
                if (!held.TryGetValue(holder, out var bits)) held[holder] = bits = new byte[model.Slices / 8 + 1];
                bits[slice / 8] |= (byte)(1 << (slice % 8));
            }
        return _holders[model.Number] = [.. held.Select(holder => new ModelSlicesOnNode(
            world.Nodes[holder.Key].Id, SliceSet.FromBitmap(holder.Value, model.Slices), SliceSet.Empty, false))
            .OrderBy(holder => holder.Node)];
    }

    private ModelView BuildModel(ChurnModel model)
    {
        var claims = _fulfilled[model.Number].Where(known => known.ExpiresMs >= world.NowMs)
            .Select(known => known.Claim).ToList();
        for (var slice = 0; slice < model.Slices; slice++)
            foreach (var transfer in world.Slices[model.FirstSlice + slice].Claims) claims.Add(ToClaim(transfer));
        return new ModelView(
            model.Entry, GetHolders(model), [.. claims.OrderBy(claim => claim.Slice).ThenBy(claim => claim.Node)]);
    }

    private FetchClaim ToClaim(Transfer transfer) => new(
        world.Nodes[transfer.Fetcher].Id, transfer.Slice - world.Slices[transfer.Slice].Model.FirstSlice,
        transfer.Score, transfer.Percent, transfer.Source >= 0 ? world.NowMs : transfer.ProgressAtMs);

    private ImmutableSortedDictionary<NodeId, NodeView> UpdateNodes()
    {
        while (_members.Count < world.Nodes.Count) _members.Add(null);
        foreach (var node in world.Nodes)
        {
            var known = _members[node.Number];
            if (node.IsForgotten)
            {
                if (known is not null) (_nodes, _members[node.Number]) = (_nodes.Remove(node.Id), null);
                continue;
            }
            long? absentSinceMs = node.IsPresent ? null : node.OffSinceMs;
            if (known?.FreeBytes == node.PublishedFreeBytes && known.AbsentSinceMs == absentSinceMs) continue;
            _nodes = _nodes.SetItem(node.Id, _members[node.Number] = new NodeView
            {
                Id = node.Id,
                DonatedBytes = node.DonatedBytes,
                FreeBytes = node.PublishedFreeBytes,
                AbsentSinceMs = absentSinceMs,
                UsualAbsenceMs = node.UsualAbsenceMs,
            });
        }
        return _nodes;
    }
}
