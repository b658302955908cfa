using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.Erasure;

/// <summary>
/// Tracks the deadlines of <c>donate</c> and <c>drain</c>. A deadline covers only the model folders that existed when
/// it was set, and for a smaller quota only the excess at that time. It ends when that has gone. Replica loop only.
/// </summary>
internal sealed partial class OwnerDeadlines(
    NodeStore store, DonationLedger ledger, ReplicaTable table, Clock clock, ILogger<OwnerDeadlines> log)
{
    private const ModelFolderStateKey ByDonation = ModelFolderStateKey.DonationDeadline;
    private const ModelFolderStateKey ByDrain = ModelFolderStateKey.DrainDeadline;
    private const long AllBytes = long.MaxValue;
    private bool _isUpgraded;

    private enum DeadlineState
    {
        NotSet,
        Ahead,
        Passed,
    }

    private ModelFolderStateStore Flags => store.Models.Flags;

    private long? DrainDeadlineMs => store.Values.Drain.Get()?.DeadlineMs;

    /// <summary>Whether a deadline that has passed, and has not been met, covers a model folder.</summary>
    public bool Covers(LocalModelKey key, DonationStatus status)
    {
        var nowMs = store.Deadlines.Read();
        if (GetState(DrainDeadlineMs, nowMs) == DeadlineState.Passed && Flags.Has(key, ByDrain)) return true;
        return GetState(status.Donation.DeadlineMs, nowMs) == DeadlineState.Passed && Flags.Has(key, ByDonation)
            && HasBytesToFree(status);
    }

    /// <inheritdoc cref="ModelFolderStateKey.OutsidePreview"/>
    public bool IsOutsidePreview(LocalModelKey key) => Flags.Has(key, ModelFolderStateKey.OutsidePreview);

    public HashSet<LocalModelKey> ListOutsidePreview() => [.. Flags.List(ModelFolderStateKey.OutsidePreview)];

    /// <summary>Records the folders whose models a new deadline's preview names.</summary>
    public void SavePreview(IEnumerable<LocalModelKey> named)
    {
        // What an earlier deadline has moved to the trash is in no new preview, but was in its own.
        var released = store.Trash.List().Where(item => item.Unproven).Select(item => item.Key);
        Flags.SetOnAllExcept([.. named, .. released.Except(ListOutsidePreview())], ModelFolderStateKey.OutsidePreview);
    }

    /// <summary>
    /// Applies the deadlines to the parts of a request that they cover. Where the results overlap, the later one wins.
    /// </summary>
    public List<FreeUpSpaceRequest> Apply(DonationStatus status, FreeUpSpaceRequest demand)
    {
        var donation = status.Donation;
        if (demand.Reason == ReleaseReason.Shrink && Restrict(demand, donation, ByDonation) is { } shrink)
        {
            var laterExcess = status.UsedBytes - donation.QuotaBytes - GetBytesToFree(status);
            // The later excess waits its turn, because two requests could choose more slices than are needed.
            if (demand.Bytes > laterExcess) return [shrink with { Bytes = demand.Bytes - laterExcess }];
        }
        if (demand.Reason != ReleaseReason.Drain) return [demand];
        FreeUpSpaceRequest?[] covered =
            [Restrict(demand, donation, ByDrain), donation.Returning ? Restrict(demand, donation, ByDonation) : null];
        return [demand, .. covered.OfType<FreeUpSpaceRequest>().OrderByDescending(each => each.DeadlineUnixMs)];
    }

    /// <summary>Extends a new deadline for a smaller quota to the slices that are being fetched.</summary>
    public void CoverFetches(Guid donation)
    {
        var bytes = table.ListFolders(donation).Sum(each =>
            each.Replica.GetSlicesIn(each.Folder, each.Replica.Reserved).Slices.Sum(each.Replica.Entry.GetSliceBytes));
        store.Donations.SaveOrderedBytes(donation, store.Donations.GetOrderedBytes(donation) + bytes);
    }

    /// <summary>Counts bytes that have left a donated folder towards the deadline of its smaller quota.</summary>
    public void OnFreed(Guid donation, long bytes) =>
        store.Donations.SaveOrderedBytes(donation, store.Donations.GetOrderedBytes(donation) - Math.Max(0, bytes));

    /// <summary>Exempts a model that the owner has added again from the deadlines that were set before.</summary>
    public void Exempt(Hash256 model)
    {
        foreach (var local in store.Models.ListFolders(model))
        {
            Flags.Clear(local.Key, ByDonation);
            Flags.Clear(local.Key, ByDrain);
        }
    }

    /// <summary>Cancels the deadlines that passed while a disk was absent, since it could hand nothing over.</summary>
    public void OnUnavailable(Donation donation)
    {
        var nowMs = store.Deadlines.Read();
        if (GetState(DrainDeadlineMs, nowMs) == DeadlineState.Passed) Cancel(ByDrain);
        if (GetState(donation.DeadlineMs, nowMs) == DeadlineState.Passed) Cancel(ByDonation);

        void Cancel(ModelFolderStateKey flag)
        {
            // Trash shows that the disk was present when the deadline passed.
            var missed = ListCovered(donation, flag).FindAll(key => !HasUnprovenTrash(key));
            foreach (var key in missed) Flags.Clear(key, flag);
            if (missed.Count > 0) LogCancelled(donation.Path);
        }
    }

    /// <summary>Ends the deadlines that have been met.</summary>
    public void Update(ImmutableArray<DonationStatus> donations)
    {
        if (!_isUpgraded) CoverDeadlinesOfOlderVersions(donations);
        _isUpgraded = true;
        if (DrainDeadlineMs is { } drainMs && ClearFinished(Flags.List(ByDrain), ByDrain))
        {
            store.Values.EndDrainDeadline(drainMs);
            LogEnded("the drain");
        }
        foreach (var status in donations.Where(status => status.Donation.DeadlineMs is not null))
        {
            var hasShrunk = status.State != DonationState.Away && !HasBytesToFree(status);
            if (!hasShrunk && !ClearFinished(ListCovered(status.Donation, ByDonation), ByDonation)) continue;
            ledger.CancelDeadline(status.Donation.Id);
            LogEnded(status.Donation.Path);
        }
    }

    private static DeadlineState GetState(long? deadlineMs, long nowMs)
    {
        if (deadlineMs is not { } dueMs) return DeadlineState.NotSet;
        return dueMs <= nowMs ? DeadlineState.Passed : DeadlineState.Ahead;
    }

    private bool HasBytesToFree(DonationStatus status) => GetBytesToFree(status) > 0;

    /// <summary>Returns the bytes that a donated folder's own deadline may still free.</summary>
    private long GetBytesToFree(DonationStatus status)
    {
        if (status.Donation.Returning) return AllBytes;
        var excess = status.UsedBytes - status.Donation.QuotaBytes;
        return Math.Min(excess, store.Donations.GetOrderedBytes(status.Donation.Id));
    }

    private List<LocalModelKey> ListCovered(Donation donation, ModelFolderStateKey flag) =>
        [.. Flags.List(flag).Where(key => Paths.IsWithin(key.Folder, donation.Path))];

    /// <summary>Returns the part of a request that one deadline covers; null if there is none.</summary>
    private FreeUpSpaceRequest? Restrict(FreeUpSpaceRequest demand, Donation donation, ModelFolderStateKey flag)
    {
        if ((flag == ByDrain ? DrainDeadlineMs : donation.DeadlineMs) is not { } deadlineMs) return null;
        var covered = ListCovered(donation, flag).Select(key => key.Model);
        var from = demand.From.RemoveRange(demand.From.Keys.Except(covered));
        if (from.IsEmpty) return null;
        return demand with { From = from, DeadlineUnixMs = store.Deadlines.ToUnixMs(deadlineMs) };
    }

    /// <summary>Ends a deadline for the folders that no longer need it. Returns whether that is all of them.</summary>
    private bool ClearFinished(IReadOnlyList<LocalModelKey> covered, ModelFolderStateKey flag)
    {
        var finished = covered.Where(key => !IsHolding(key) && !HasUnprovenTrash(key)).ToList();
        foreach (var key in finished) Flags.Clear(key, flag);
        return finished.Count == covered.Count;
    }

    private bool HasUnprovenTrash(LocalModelKey key) => store.Trash.List(key).Any(item => item.Unproven);

    private bool IsHolding(LocalModelKey key)
    {
        if (table.Find(key) is var (replica, folder))
            return replica.IsBusy || folder.Scan.IsPending || !replica.GetSlicesIn(folder, replica.Held).IsEmpty;
        // A spare copy of the owner's own files is never released, so it would keep the deadline armed.
        return table.Models.GetValueOrDefault(key.Model) is not { InPlace: true }
            && store.Models.Find(key) is { Verified.IsEmpty: false };
    }

    /// <summary>
    /// Versions before 0.4 did not record what a deadline covers. One that is still ahead covers the models that are
    /// here now. One that has passed covers nothing, and so ends.
    /// </summary>
    private void CoverDeadlinesOfOlderVersions(ImmutableArray<DonationStatus> donations)
    {
        var nowMs = Math.Max(store.Deadlines.Read(), clock.Now.UnixMs);
        if (store.Values.Drain.Get() is { } drain && GetState(drain.DeadlineMs, nowMs) == DeadlineState.Ahead
            && Flags.List(ByDrain).Count == 0)
            foreach (var key in store.Models.ListDonatedBefore(drain.SinceMs))
                Flags.Set(key, ByDrain);
        foreach (var donation in donations.Select(status => status.Donation))
        {
            if (GetState(donation.DeadlineMs, nowMs) != DeadlineState.Ahead) continue;
            var isCoverageRecorded = ListCovered(donation, ByDonation).Count > 0;
            if (isCoverageRecorded) continue;
            var bytes = 0L;
            foreach (var local in store.ListFolders(donation.Id))
            {
                if (store.Entries.Get(local.Key.Model) is not { } entry) continue;
                bytes += local.Verified.Slices.Sum(entry.GetSliceBytes);
                Flags.Set(local.Key, ByDonation);
            }
            store.Donations.SaveOrderedBytes(donation.Id, bytes - donation.QuotaBytes);
        }
    }

    [LoggerMessage(2099, LogLevel.Warning,
        "Cancelled the deadline for emptying {Folder}, which was unavailable when it passed; its data is " +
        "kept until it has been copied elsewhere")]
    private partial void LogCancelled(string folder);

    [LoggerMessage(2530, LogLevel.Information, "The deadline for {Subject} has ended: it covers no more data")]
    private partial void LogEnded(string subject);
}
