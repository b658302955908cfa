using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Makes room for downloads. Deletes the trash that other nodes have replaced, and chooses the oldest followed models
/// to release. The release rule decides whether and when each slice goes.
/// </summary>
internal sealed class FollowedModelHandover(
    NodeStore store, DonationLedger ledger, SwarmHandle swarm, ReplicaTable table, SliceTrashBin trash, Clock clock)
{
    private const int UpdatesPerPlan = 10;

    private readonly IntakeSpace _intake = ledger.Intake;
    private long _dueMs = long.MinValue;

    /// <summary>The releases that the last update chose.</summary>
    public List<FreeUpSpaceRequest> Demands { get; } = [];

    private bool MayHandOver => clock.Now.MonotonicMs < _intake.HandOverUntilMs;

    public async Task UpdateAsync(TimingProfile timings, CancellationToken stopping)
    {
        if (clock.Now.MonotonicMs < _dueMs) return;
        _dueMs = clock.Now.MonotonicMs + timings.PlanMs / UpdatesPerPlan;
        Demands.Clear();
        HandoverObstacle? obstacle = null;
        var mayNeedRoom = MayHandOver || !_intake.Requests.IsEmpty;
        if (mayNeedRoom && await swarm.GetSnapshotAsync(stopping) is { View: { } view } snapshot
            && ErasureEvidence.KnowsPeers(snapshot, timings))
            foreach (var status in ledger.GetStatus().Where(status => status.AcceptsSlices))
                obstacle = await MakeRoomAsync(status, view, snapshot.Now, stopping) ?? obstacle;
        (_intake.IsHandingOver, _intake.Obstacle) = (Demands.Count > 0, obstacle);
    }

    /// <summary>Returns the obstacle if the requested space cannot be freed for lack of other nodes.</summary>
    private async Task<HandoverObstacle?> MakeRoomAsync(
        DonationStatus status, SwarmView view, Instant now, CancellationToken stopping)
    {
        var (id, pinned) = (status.Donation.Id, store.Pins.List());
        var requested = _intake.GetRequestedBytes(id);
        var proved = store.Trash.List().Where(item => !item.Unproven && !pinned.Contains(item.Key.Model)
            && table.Find(item.Key)?.Folder.Donation == id);
        // A new model can wait, so it leaves the trash from which a missing copy could be restored.
        var spare = proved.Where(item => IsReplaced(item, view)).ToList();
        var room = status.AvailableBytes + spare.Sum(item => GetBytes(view, item.Key.Model, [item.Slice]));
        await trash.FreeSpaceAsync(id, requested, stopping, spare);

        var held = table.GetHeldSlices(id);
        var oldest = held.Keys.Where(model => MayHandOver && _intake.IsFollowed(model) && !pinned.Contains(model))
            .Select(view.Find).OfType<ModelView>().OrderBy(model => (model.Origin.HasChanged, model.AddedMs))
            .Select(model => model.Entry.ModelId).ToList();
        // A model that no node can take is not offered, so that it holds up no other and keeps counting as a copy.
        var blocked = ModelBlockingDrain.Find(
            view, oldest.SelectMany(model => held[model].Slices.Select(slice => (model, slice))), now,
            usesRaisedTargets: true);
        var chosen = held.Clear();
        foreach (var model in oldest.Except(blocked.Select(model => model.Entry.ModelId)))
        {
            if (room >= requested + _intake.GetHeadroomBytes(status.Donation)) break;
            room += GetBytes(view, model, held[model].Slices);
            chosen = chosen.Add(model, held[model]);
        }
        if (!chosen.IsEmpty)
            Demands.Add(new(status.Donation.Path, ReleaseReason.Drain, long.MaxValue, DeadlineUnixMs: null, chosen));
        // A vanished model's target is raised, so the advice to lower it would not apply.
        var hosted = blocked.Where(model => !view.Find(model.Entry.ModelId)!.Origin.HasChanged).ToList();
        return room >= requested || hosted.Count == 0 ? null : new(view, now, hosted);
    }

    /// <summary>Whether a trashed slice still has its target of copies on other nodes that are online.</summary>
    private static bool IsReplaced(TrashedSlice item, SwarmView view) =>
        view.Find(item.Key.Model) is { } model
        && view.CountOtherCopies(model, item.Slice, ReplicaAvailability.Staying) >= model.GetTarget(view.Policy);

    private static long GetBytes(SwarmView view, Hash256 model, IEnumerable<int> slices)
    {
        var entry = view.Find(model)!.Entry;
        return slices.Where(slice => slice < entry.Slices).Sum(entry.GetSliceBytes);
    }
}
