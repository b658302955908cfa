using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Allocation;

/// <summary>
/// Divides the network's free space among whole copies. Every node computes this from the published records, so all
/// get nearly the same result, and each does its own share.
/// <para>Copies are taken in the order of their <see cref="RepairPriority"/>. Each gets space for all of its slices, or
/// none. If the free space is too small, and giving up other copies (<see cref="SpareCopyFinder"/>) would complete it,
/// the copy keeps its space and waits for the rest. Otherwise it is skipped.</para>
/// <para>Example: 70 GB are free, and models of 80, 40 and 25 GB each have one copy. The first is skipped, the other
/// two get a second copy, and 5 GB stay free.</para>
/// </summary>
internal sealed class SpaceAllocation
{
    private readonly PlannerNodeTable _nodes;
    private readonly LocalPlacementLimits _limits;
    private readonly NetworkFreeSpace _space;
    private readonly CopyPlacer _placer;
    private readonly SortedDictionary<Hash256, ModelAllocation> _models = [];
    private readonly SortedSet<Hash256> _shrinking = [];
    // This node's space after each tier: a group of copies that differ only in their size.
    private readonly List<long> _ownBytesByTier = [];

    /// <param name="nodes">The network. Its marks become stale.</param>
    /// <param name="models">The models that may need replicas.</param>
    /// <param name="limits">This node's own knowledge.</param>
    public SpaceAllocation(PlannerNodeTable nodes, IEnumerable<ModelView> models, LocalPlacementLimits limits)
    {
        (_nodes, _limits) = (nodes, limits);
        (_space, _placer) = (new NetworkFreeSpace(nodes, limits), new CopyPlacer(nodes, limits));
        var queue = new PriorityQueue<NextCopy, (CopyTier Tier, long Size, Hash256 Model)>();
        foreach (var model in models) Enqueue(GetModel(model));
        foreach (var model in Models) _space.AddUncountedFetches(model);
        CopyTier? tier = null;
        while (queue.TryDequeue(out var copy, out var key))
        {
            if (key.Tier != tier) _ownBytesByTier.Add(0);
            tier = key.Tier;
            if (Allocate(copy)) Enqueue(copy.Model);
            _ownBytesByTier[^1] = _space.OwnBytes;
        }

        // Begun copies go nearest to completion first. The others go largest first, because small ones fill the gaps.
        void Enqueue(ModelAllocation model)
        {
            if (model.FindNextCopy() is not { } copy) return;
            queue.Enqueue(copy, (GetTier(copy), copy.IsBegun ? copy.Bytes : -copy.Bytes, model.View.Entry.ModelId));
        }
    }

    /// <summary>
    /// The copies that nodes should give up, each with the copy that needs its space, most urgent first.
    /// </summary>
    public List<(SpareCopy Spare, NextCopy Beneficiary)> Releases { get; } = [];

    /// <summary>The models that were examined, in the order of their ids.</summary>
    public IEnumerable<ModelAllocation> Models => _models.Values;

    private SpareCopyFinder Spares => field ??= new(_nodes, _placer, _nodes.View.Models.Select(GetModel));

    private readonly record struct CopyTier(
        bool IsLast, RepairPriority Need, bool IsNew, long QueuedMs, RepairPriority Priority) : IComparable<CopyTier>
    {
        public int CompareTo(CopyTier other) => (IsLast, Need, IsNew, QueuedMs, Priority)
            .CompareTo((other.IsLast, other.Need, other.IsNew, other.QueuedMs, other.Priority));
    }

    /// <summary>Computes the allocation from the published records alone, for reports.</summary>
    public static SpaceAllocation FromView(SwarmView view, Instant now) =>
        new(new PlannerNodeTable(view, now), view.Models, new LocalPlacementLimits());

    /// <summary>Returns a model's result; null if the model was not examined.</summary>
    public ModelAllocation? Find(Hash256 model) => _models.GetValueOrDefault(model);

    /// <summary>
    /// Returns how many bytes this node may spend on slices that are allocated to other nodes, without taking the space
    /// of a copy that matters as much as theirs.
    /// </summary>
    public long GetOwnSpareBytes(SliceRun run) => _ownBytesByTier[run.Tier];

    /// <summary>
    /// Lists the bytes that each node which accepts a model has left for its next copy, or could free for it.
    /// </summary>
    public List<long> ListRoom(ModelView model)
    {
        if (GetModel(model).FindNextCopy() is not { } copy) return [];
        var room = _space.GetRoom(copy, withFreeing: true);
        foreach (var spare in MayMakeRoom(copy) ? Spares.List(copy) : []) AddRoom(room, spare, 1);
        return [.. room.Where((bytes, node) => bytes > 0 && _placer.Accepts(node, copy.Model))];
    }

    private ModelAllocation GetModel(ModelView model)
    {
        var id = model.Entry.ModelId;
        return Find(id)
            ?? (_models[id] = new(_nodes, model, _limits.Origins?.Contains(id) ?? ModelAllocation.MayBeHosted(model)));
    }

    private CopyTier GetTier(NextCopy copy)
    {
        var model = copy.Model;
        var hasStoredSlices = model.Runs.Exists(run => run.Replicas.Tally.Counts.StayingDurable > copy.Copies);
        // A source that sends nothing must not keep space from the other models, unless that would strand a fragment.
        var isLast = model.IsIncomplete || (_limits.Stalled.Contains(model.View.Entry.ModelId) && !hasStoredSlices);
        var need = new RepairPriority(copy.Priority.Urgency, copy.Priority.Replicas);
        // A model is added if its first copy fits after those of the earlier ones, so it must not take their space.
        var queuedMs = copy.Copies == 0 && ModelAllocation.LacksHolder(model.View) ? model.View.AddedMs : 0;
        return new CopyTier(isLast, need, !copy.IsBegun, queuedMs, copy.Priority);
    }

    /// <summary>Returns whether the copy can be fetched now.</summary>
    private bool Allocate(NextCopy copy)
    {
        var (model, tier) = (copy.Model, _ownBytesByTier.Count - 1);
        var room = _space.GetRoom(copy, withFreeing: false);
        var placement = _placer.Place(copy, room, tier);
        var isShrinking = _shrinking.Contains(model.View.Entry.ModelId);
        if (placement.MissingBytes == 0 && !isShrinking)
        {
            Commit(model, placement);
            return true;
        }
        (model.Unplaced, model.MissingBytes) = (copy, isShrinking ? copy.Bytes : placement.MissingBytes);
        if (isShrinking) return false;
        if (MayMakeRoom(copy) && MakeRoom(copy) is { MissingBytes: 0 } later && _limits.IsForecast)
        {
            (model.Runs, model.Unplaced) = (later.Runs, null);
            return true;
        }
        // Each of these slices gives its owner space back, whether or not the others follow.
        if (model.MissingBytes > 0 && model.Runs.Exists(run => run.CompletesHandover))
            Commit(model, _placer.Place(copy, room, tier, run => run.CompletesHandover));
        return false;
    }

    private void Commit(ModelAllocation model, CopyPlacement placement)
    {
        model.Runs = placement.Runs;
        model.IsSplit |= placement.IsSplit;
        _space.Take(placement, withFreeing: false);
    }

    private bool MayMakeRoom(NextCopy copy)
    {
        var (model, policy) = (copy.Model, _nodes.View.Policy);
        if (!policy.RebalancesWhenFull || _limits.Overdue.Contains(model.View.Entry.ModelId)) return false;
        // Nothing is deleted for a model that has its target, but lacks holders that are online or known to be apart.
        if (copy.Copies >= model.View.GetTarget(policy)) return false;
        var isHeld = model.Runs.TrueForAll(run => !run.Replicas.Keepers.IsEmpty);
        if (_limits.IsForecast) return isHeld || model.HasOrigin;
        // An origin proves nothing, so it is relied on only for the first copy.
        var hasSource = copy.Copies == 0 ? model.HasOrigin : isHeld;
        return hasSource && !model.IsGrowing;
    }

    /// <summary>Chooses releases for a copy, and returns its placement after them; null if none complete it.</summary>
    private CopyPlacement? MakeRoom(NextCopy copy)
    {
        var room = _space.GetRoom(copy, withFreeing: true);
        var placement = _placer.Place(copy, room, tier: 0);
        List<SpareCopy> chosen = [];
        long untriedBytes = 0;
        foreach (var spare in placement.MissingBytes > 0 ? Spares.List(copy) : [])
        {
            chosen.Add(spare);
            AddRoom(room, spare, 1);
            // An attempt is slow, and can only succeed if about as much was added as the last one lacked.
            if (2 * (untriedBytes += spare.FreedBytes) < placement.MissingBytes) continue;
            (placement, untriedBytes) = (_placer.Place(copy, room, tier: 0), 0);
            if (placement.MissingBytes == 0) break;
        }
        if (untriedBytes > 0) placement = _placer.Place(copy, room, tier: 0);
        // Giving up now would withdraw the other nodes' releases, and let the released slices be fetched again.
        var freedBytes = copy.Copies == 0 ? _space.GetJustFreedBytes(copy) : 0;
        copy.Model.MissingBytes = Math.Max(0, placement.MissingBytes - freedBytes);
        if (copy.Model.MissingBytes > 0) return null;
        placement = KeepUnneeded(copy, chosen, room) ?? placement;
        foreach (var spare in chosen)
        {
            Spares.Remove(spare);
            _space.AddFreeing(spare);
            _shrinking.Add(spare.Model.View.Entry.ModelId);
            Releases.Add((spare, copy));
        }
        copy.Model.AwaitedBytes = _space.Take(placement, withFreeing: true);
        return placement;
    }

    /// <summary>
    /// Removes the copies that a later, larger one has made unnecessary. Returns the placement without them, or null if
    /// all are needed.
    /// </summary>
    private CopyPlacement? KeepUnneeded(NextCopy copy, List<SpareCopy> chosen, long[] room)
    {
        CopyPlacement? placement = null;
        for (var at = chosen.Count - 2; at >= 0; at--)
        {
            var spare = chosen[at];
            if (chosen.FindLastIndex(other => other.Model == spare.Model) != at) continue;
            AddRoom(room, spare, -1);
            if (_placer.Place(copy, room, tier: 0) is { MissingBytes: 0 } without)
            {
                placement = without;
                chosen.RemoveAt(at);
            }
            else AddRoom(room, spare, 1);
        }
        return placement;
    }

    private static void AddRoom(long[] room, SpareCopy spare, int sign)
    {
        foreach (var part in spare.Parts) room[part.Node] += sign * part.FreedBytes;
    }
}
