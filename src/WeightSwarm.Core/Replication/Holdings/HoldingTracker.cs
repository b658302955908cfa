using Google.Protobuf;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Tracks the slices that this node advertises, and publishes them as one holding record per model.
/// <para>Example: slice 0 of a new model is verified. The holding is a <see cref="HoldingState.FirstReport"/>, so the
/// next tick publishes it, and it is <see cref="HoldingState.UpToDate"/>. Slices 1 and 2 arrive within
/// <see cref="TimingProfile.HoldingGapMs"/>: it is <see cref="HoldingState.Batching"/>, and one record adds both. After
/// a restart it is <see cref="HoldingState.Recovering"/> until the slices have been found on disk.</para>
/// <para>The loss or release of a slice is published immediately, whatever the state.</para>
/// </summary>
internal sealed class HoldingTracker(OwnRecordPublisher publisher)
{
    private readonly SortedDictionary<Hash256, LocalHolding> _held = [];
    private ImmutableSortedSet<Hash256> _pinned = [];
    private long? _oldestPublishedMs;
    // Whether every holding is marked as dirty, so that thousands of requests to republish cost one pass.
    private bool _areAllDirty;

    /// <summary>The stored slices by model, without empty sets. Kept up to date, so reading it costs nothing.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> Slices { get; private set; } =
        ImmutableSortedDictionary<Hash256, SliceSet>.Empty;

    public ImmutableSortedDictionary<Hash256, SliceSet> TrashedSlices =>
        _held.Where(h => !h.Value.Trash.IsEmpty).ToImmutableSortedDictionary(h => h.Key, h => h.Value.Trash);

    /// <summary>The start of the oldest lease of a holding that this run has confirmed (monotonic).</summary>
    public long OldestPublishedMs => _oldestPublishedMs ??=
        _held.Values.Where(h => h.IsPublished).Select(h => h.PublishedMs).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>
    /// The time (monotonic) before which no record is due, so that a tick need not visit every holding. Set by
    /// <see cref="ScheduleNextRecord"/>, and reset by any change.
    /// </summary>
    public long IdleUntilMs { get; private set; } = long.MinValue;

    public SliceSet GetSlices(Hash256 model) => Slices.GetValueOrDefault(model, SliceSet.Empty);

    /// <summary>Returns the deletable slices: not the user's own files, nor those on unavailable volumes.</summary>
    public SliceSet GetReleasable(Hash256 model)
    {
        if (!_held.TryGetValue(model, out var held) || held.InPlace) return SliceSet.Empty;
        return held.Away.IsEmpty ? held.Slices : SliceSet.Create(held.Slices.Slices.Except(held.Away.Slices));
    }

    /// <summary>Adds verified slices. <paramref name="inPlace"/> is whether they are the owner's own files.</summary>
    public void AddSlices(Hash256 model, SliceSet slices, bool inPlace)
    {
        var held = GetForChange(model);
        held.InPlace |= inPlace;
        held.IsAwaitingRecovery = false;
        SetSlices(model, held, SliceSet.Create(held.Slices.Slices.Concat(slices.Slices)));
        held.Trash = SliceSet.Create(held.Trash.Slices.Except(slices.Slices));
        held.IsDirty = true;
    }

    public void SetTrash(Hash256 model, SliceSet slices)
    {
        if (slices.IsEmpty && !Contains(model)) return;
        var held = GetForChange(model);
        held.IsDirty |= !held.Trash.Equals(slices);
        held.Trash = SliceSet.Create(slices.Slices.Except(held.Slices.Slices));
    }

    /// <summary>
    /// Sets the attached commits to advertise. A change is published immediately, unless the model may still be loading
    /// from disk.
    /// </summary>
    public void SetCommits(Hash256 model, ByteString report, bool isRecovering, TimingProfile timings, Instant now)
    {
        var known = _held.GetValueOrDefault(model);
        if (report == (known?.Commits ?? ByteString.Empty)) return;
        var held = GetForChange(model);
        held.Commits = report;
        held.IsDirty = true;
        held.IsAwaitingRecovery |= known is null;
        if (held.GetState(isRecovering) != HoldingState.Recovering) Publish(model, timings, now);
    }

    /// <summary>Sets the pinned models, so that peers do not expect this node to give them up to make room.</summary>
    public void SetPinned(ImmutableSortedSet<Hash256> models)
    {
        foreach (var model in _pinned.SymmetricExcept(models)) RepublishIfHeld(model);
        _pinned = models;
    }

    /// <summary>
    /// Sets the slices whose space the owner is reclaiming, so that peers make replacement replicas.
    /// <paramref name="withDeadline"/> lists the models of which a deadline covers any such slice.
    /// </summary>
    public void SetReleasing(
        IReadOnlyDictionary<Hash256, SliceSet> slices, IReadOnlySet<Hash256> withDeadline, bool isDraining)
    {
        foreach (var (model, held) in _held)
        {
            var wanted = slices.GetValueOrDefault(model, SliceSet.Empty);
            // After a restart, a drain's requests arrive only when the models have been loaded.
            var awaitsDrainRequest = isDraining && wanted.IsEmpty && !held.InPlace;
            var hasDeadline = withDeadline.Contains(model);
            if (awaitsDrainRequest || (held.Releasing.Equals(wanted) && held.HasDeadline == hasDeadline)) continue;
            (held.Releasing, held.HasDeadline) = (wanted, hasDeadline);
            held.IsDirty = true;
            ResetSchedule();
        }
    }

    /// <summary>
    /// Sets the slices whose volume is unavailable and publishes the change immediately. They still count as stored,
    /// like the replicas of an offline node.
    /// </summary>
    public void SetAway(Hash256 model, SliceSet slices, TimingProfile timings, Instant now)
    {
        if (slices.IsEmpty && !Contains(model)) return;
        var held = GetForChange(model);
        var away = SliceSet.Create(slices.Slices.Intersect(held.Slices.Slices));
        if (held.Away.Equals(away)) return;
        held.Away = away;
        if (away.IsEmpty) held.AwaySinceMs = 0;
        else if (held.AwaySinceMs <= 0) held.AwaySinceMs = now.UnixMs;
        Publish(model, timings, now);
    }

    /// <summary>
    /// Publishes that this node no longer has a model slice, before its data moves to the trash. Called only when a
    /// replica is deliberately deleted.
    /// </summary>
    public void ReleaseSlice(Hash256 model, int slice, TimingProfile timings, Instant now)
    {
        var held = GetForChange(model);
        SetSlices(model, held, held.Slices.Without(slice));
        held.Releasing = held.Releasing.Without(slice);
        held.Trash = held.Trash.With(slice);
        Publish(model, timings, now);
    }

    /// <summary>Immediately stops advertising a damaged or missing slice.</summary>
    public void RemoveLostSlice(Hash256 model, int slice, TimingProfile timings, Instant now)
    {
        // Even an empty holding would reveal the id of a model that this node never offered.
        if (!Contains(model)) return;
        var held = GetForChange(model);
        SetSlices(model, held, held.Slices.Without(slice));
        held.Away = held.Away.Without(slice);
        // Slices that arrive later may be in a donated folder, and must then be releasable.
        if (held.Slices.IsEmpty) held.InPlace = false;
        Publish(model, timings, now);
    }

    /// <summary>Announces that this node no longer stores a model, if it ever announced storing it.</summary>
    public void DropModel(Hash256 model, TimingProfile timings, Instant now)
    {
        if (!_held.TryGetValue(model, out var held)) return;
        var isAlreadyDropped = !held.HasData && !held.IsDirty && !held.InPlace;
        if (isAlreadyDropped) return;
        _held.Remove(model);
        Slices = Slices.Remove(model);
        // The files of attached commits stay in the state folder.
        GetForChange(model).Commits = held.Commits;
        Publish(model, timings, now);
    }

    /// <summary>
    /// Records that the previous run advertised a model, so that its record is replaced even if no slices are found.
    /// </summary>
    public void Restore(Hash256 model, V1.Holding previous)
    {
        var isKnown = Contains(model);
        var held = GetForChange(model);
        held.AwaySinceMs = (long)previous.AwaySinceMs;
        if (isKnown) return;
        held.Releasing = SliceSet.FromBitmap(previous.Releasing.Span, 8 * previous.Releasing.Length);
        held.HasDeadline = !held.Releasing.IsEmpty && !previous.Waits;
        held.Commits = previous.Commits;
        held.IsAwaitingRecovery = true;
        // If recovery finds nothing, publish an empty holding then instead of waiting for the lease to expire.
        held.IsDirty = true;
    }

    /// <summary>
    /// Replaces every holding under this node's key that is wrong or about to expire. With
    /// <paramref name="isCloned"/>, replaces the others too, because the clone may overwrite their renewals.
    /// </summary>
    public void Republish(bool isCloned)
    {
        if (_areAllDirty && !isCloned) return;
        foreach (var held in _held.Values)
        {
            held.IsDirty = true;
            held.NeedsNewLease |= isCloned;
        }
        _areAllDirty = true;
        ResetSchedule();
    }

    public void RepublishIfHeld(Hash256 model)
    {
        if (Slices.ContainsKey(model)) GetForChange(model).IsDirty = true;
    }

    /// <summary>
    /// Returns up to <paramref name="max"/> holding records whose leases can be renewed, and schedules the rest to be
    /// published again. Records that this run has not confirmed are returned only during startup, because another node
    /// with this node's key may have signed them. The oldest come first, since they depend on their renewal.
    /// </summary>
    public IReadOnlyList<Record> SelectForRenewal(int max, bool isRecovering)
    {
        List<Record> renewable = [];
        foreach (var (model, held) in _held)
        {
            if (!held.IsPublished && held.GetState(isRecovering) != HoldingState.Recovering) continue;
            var record = publisher.Find(RecordKind.Holding, model.ToArray());
            var isReplaced = held.IsPublished && record?.Id != held.PublishedId;
            if (record is null || isReplaced)
            {
                held.IsDirty = true;
                ResetSchedule();
            }
            else renewable.Add(record);
        }
        renewable.Sort(static (a, b) => (a.Seq, a.Id).CompareTo((b.Seq, b.Id)));
        foreach (var record in renewable.Skip(max))
        {
            var held = GetForChange(RecordBodyCodec.GetModel(record));
            held.IsDirty = true;
            held.NeedsNewLease = true;
        }
        return [.. renewable.Take(max)];
    }

    /// <summary>
    /// Returns the time (monotonic) at which the next record is due: a holding, or else a fetch claim at
    /// <paramref name="claimDueMs"/>. Keeps it as <see cref="IdleUntilMs"/> if only a change can bring it forward.
    /// </summary>
    public long ScheduleNextRecord(long claimDueMs, bool isRecovering, Instant now)
    {
        var dueMs = claimDueMs;
        var awaitsEndOfStartup = false;
        foreach (var held in _held.Values)
        {
            var state = held.GetState(isRecovering);
            if (state == HoldingState.FirstReport) return now.MonotonicMs;
            if (state == HoldingState.Batching) dueMs = Math.Min(dueMs, held.NextChangeMs);
            if (state == HoldingState.Recovering) awaitsEndOfStartup = true;
        }
        if (!awaitsEndOfStartup) IdleUntilMs = dueMs;
        return dueMs;
    }

    /// <summary>Clears <see cref="IdleUntilMs"/>, because a record may now be due earlier.</summary>
    public void ResetSchedule() => IdleUntilMs = long.MinValue;

    public void PublishDue(TimingProfile timings, bool isRecovering, Instant now)
    {
        foreach (var (model, held) in _held)
        {
            var isDue = held.GetState(isRecovering) switch
            {
                HoldingState.FirstReport => true,
                HoldingState.Batching => now.MonotonicMs >= held.NextChangeMs,
                _ => false,
            };
            if (isDue) Publish(model, timings, now);
        }
    }

    /// <summary>Publishes a model's changes, if it has any, without waiting for more.</summary>
    public void PublishIfDirty(Hash256 model, TimingProfile timings, Instant now)
    {
        if (_held.TryGetValue(model, out var held) && held.IsDirty) Publish(model, timings, now);
    }

    /// <summary>Publishes a model's holding, which must exist, whatever its state.</summary>
    public void Publish(Hash256 model, TimingProfile timings, Instant now)
    {
        var held = _held[model];
        held.IsDirty = false;
        held.IsAwaitingRecovery = false;
        if (held.Slices.IsEmpty) held.Releasing = SliceSet.Empty;
        held.IsPublishedEmpty = held.Slices.IsEmpty;
        _areAllDirty = false;
        _oldestPublishedMs = null;

        var body = held.ToRecordBody();
        body.Pinned = !held.Slices.IsEmpty && _pinned.Contains(model);
        // An equal record, perhaps from the previous run, is kept with its lease.
        var unchanged = held.NeedsNewLease ? null : publisher.FindUnchanged(RecordKind.Holding, model.ToArray(), body);
        var (record, ageMs) =
            unchanged ?? (publisher.Publish(RecordKind.Holding, model.ToArray(), body, timings.LeaseTtlMs), 0);
        held.PublishedId = record.Id;
        held.PublishedMs = now.MonotonicMs - ageMs;
        held.NeedsNewLease = false;
        held.NextChangeMs = now.MonotonicMs + (unchanged is null ? timings.HoldingGapMs : 0);
    }

    /// <summary>Whether this node has a holding for the model, even an empty one.</summary>
    private bool Contains(Hash256 model) => _held.ContainsKey(model);

    private void SetSlices(Hash256 model, LocalHolding held, SliceSet slices)
    {
        held.Slices = slices;
        Slices = slices.IsEmpty ? Slices.Remove(model) : Slices.SetItem(model, slices);
    }

    /// <summary>Returns a model's holding, which is added if necessary, for the caller to change.</summary>
    private LocalHolding GetForChange(Hash256 model)
    {
        ResetSchedule();
        return _held.GetOrAdd(model);
    }
}
