using System.Collections.Immutable;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>
/// Builds the network view incrementally. Each accepted or expired record invalidates the part that it affects, and
/// only those parts are rebuilt when a view is requested.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="salt">Salt for the hash table. Must be unknown to anyone generating node keys.</param>
internal sealed class SwarmViewBuilder(NodeId self, ulong salt = 0)
{
    private readonly SortedDictionary<Hash256, ModelParts> _models = [];
    private readonly ClaimBook _claims = new(self);
    private ImmutableSortedDictionary<CopyKey, long> _failedAudits = ImmutableSortedDictionary<CopyKey, long>.Empty;
    private Charter? _charter;
    private NodeId _founder;
    private Curation? _curation;
    private IReadOnlySet<int>? _watched;
    private long _version;

    /// <summary>Increases with every change.</summary>
    public long Version => _version;

    public Members Members { get; } = new(self, salt);

    /// <summary>There are 2^BucketBits buckets.</summary>
    internal int BucketBits { get; init; } = Bucket.MaxBits;

    private Pace Pace => _charter?.Policy.Pace ?? Pace.Real;

    /// <summary>
    /// Applies a record that the set has accepted. An unchanged record leaves the view as it is, so lease renewals in
    /// an idle network do not trigger replanning.
    /// </summary>
    public void Accepted(Record record, Instant now)
    {
        switch (record.Kind)
        {
            case RecordKind.Charter:
                _charter = RecordBodies.Charter(record);
                _founder = record.Author;
                Reconsider();
                Members.Rule(_charter.Policy);
                _version++;
                break;
            case RecordKind.Node when record.IsRetraction:
            case RecordKind.Entry when RecordBodies.IsMisnamed(record):
                Ended(record, now);
                break;
            case RecordKind.Node:
                if (Members.Take(record, now)) _version++;
                break;
            case RecordKind.Entry:
                Parts(record).Entries[record.Author] = RecordBodies.CuratedEntry(record);
                MindBudgets();
                break;
            case RecordKind.Holding:
                TakeHolding(record, now);
                break;
            case RecordKind.Claim:
                if (_claims.Take(Parts(record), record, Pace, now)) Judged(record.Author);
                break;
            case RecordKind.ReleaseIntent:
                TakeIntent(record);
                break;
            case RecordKind.OriginReport:
                TakeOriginReport(record, OriginReports.Read(record));
                break;
        }
    }

    /// <summary>Removes an expired record.</summary>
    public void Ended(Record record, Instant now)
    {
        switch (record.Kind)
        {
            case RecordKind.Node:
                Members.End(record.Author);
                _version++;
                break;
            case RecordKind.Entry:
                Parts(record).Entries.Remove(record.Author);
                MindBudgets();
                break;
            case RecordKind.Holding:
                Parts(record).Holdings.Remove(record.Author);
                break;
            case RecordKind.Claim:
                ClaimBook.End(Parts(record), record, now);
                break;
            case RecordKind.ReleaseIntent:
                Parts(record).Intents.Remove((RecordBodies.SliceOf(record), record.Author));
                break;
            case RecordKind.OriginReport:
                TakeOriginReport(record, finding: null);
                break;
        }
    }

    /// <summary>Returns the current view; null until the charter is known.</summary>
    /// <param name="absentSinceMs">Returns the monotonic time since which a node is offline, or null.</param>
    /// <param name="doubted">The nodes that may be offline. All others are online.</param>
    public SwarmView? Build(Func<NodeId, long?> absentSinceMs, IReadOnlyCollection<NodeId> doubted)
    {
        if (_charter is null) return null;
        var nodes = Members.Views(absentSinceMs, doubted, _claims);
        return new SwarmView
        {
            Version = _version,
            Self = self,
            Policy = _charter.Policy,
            EpochSalt = Hash256.Of("weightswarm epoch 0"u8),
            Nodes = nodes,
            Models = [.. _models.Values.Select(ViewOf).OfType<ModelView>()],
            FailedAudits = _failedAudits,
            WatchesAll = _watched is null,
            BucketBits = BucketBits,
        };
    }

    /// <summary>Replaces the set of replicas that failed this node's audits.</summary>
    public void Failed(ImmutableSortedDictionary<CopyKey, long> copies)
    {
        _failedAudits = copies;
        _version++;
    }

    /// <summary>Restricts tracking to the models in these buckets; null means all models.</summary>
    internal void Watch(IReadOnlySet<int>? buckets)
    {
        _watched = buckets;
        _version++;
    }

    /// <summary>Finds this node's history of a claim; null if there is none.</summary>
    internal ClaimTry? TryOf(CopyKey claim) => PartsOf(claim) is { } parts &&
        parts.Tries.TryGetValue((claim.Slice, claim.Holder), out var once) ? once : null;

    /// <summary>Marks a claim as suspect, so that only proven progress counts.</summary>
    internal void Doubt(CopyKey claim, long ttlMs, Instant now)
    {
        if (PartsOf(claim) is { } parts && ClaimBook.Doubt(parts, claim, ttlMs, now)) Changed(parts);
    }

    /// <summary>
    /// Records that a claimant proved a leaf of some parts, confirming the progress it had reported by that time.
    /// </summary>
    internal void Shown(CopyKey claim, PartMap shown, long saidAtMs, Instant now)
    {
        if (_claims.Shown(PartsOf(claim), claim, shown, saidAtMs, now)) Changed(PartsOf(claim)!);
    }

    /// <summary>Records that a claimant gave no conclusive answer to a challenge.</summary>
    internal void NotShown(CopyKey claim) => _claims.NotShown(claim);

    /// <summary>Records that a claim was disproved.</summary>
    internal void Disproved(CopyKey claim)
    {
        if (_claims.Disproved(PartsOf(claim), claim)) Changed(PartsOf(claim)!);
    }

    /// <summary>Each curator's entries and remaining budget.</summary>
    public Curation Curation => _curation ??=
        Curation.Of(_charter, _models.Values.SelectMany(m => m.Entries.Values));

    /// <summary>Every author's entry for a model, withdrawals included, ordered by author.</summary>
    internal IReadOnlyCollection<CuratedEntry> GetEntries(Hash256 model) =>
        _models.TryGetValue(model, out var parts) ? parts.Entries.Values : [];

    /// <summary>The entry that catalogues a model, or else the one that withdraws it; null if neither exists.</summary>
    internal CuratedEntry? FindDecidingEntry(Hash256 model)
    {
        if (!_models.TryGetValue(model, out var parts)) return null;
        var entries = parts.Entries;
        if (EntryChoice.Of(entries.Values, _founder, Curation) is { } choice) return entries[choice.Author];
        return entries.GetValueOrDefault(_founder) ?? entries.Values.FirstOrDefault(e => !e.Entry.Active);
    }

    /// <summary>Adding or removing an entry can change which other entries fit in its curator's budget.</summary>
    private void MindBudgets()
    {
        _curation = null;
        if (_charter is { } charter && charter.Curators.Any(c => c.BudgetBytes > 0)) Reconsider();
    }

    /// <summary>Invalidates every model's effective entry, after a change to the curators or their budgets.</summary>
    private void Reconsider()
    {
        _curation = null;
        foreach (var parts in _models.Values) parts.View = null;
    }

    private void TakeHolding(Record record, Instant now)
    {
        var body = RecordBodies.Holding(record);
        var known = _models.GetValueOrDefault(RecordBodies.ModelOf(record))?.Holdings.GetValueOrDefault(record.Author);
        if (body.Equals(known)) return;
        var parts = Parts(record);
        parts.Holdings[record.Author] = body;
        foreach (var node in _claims.Settle(parts, record.Author, known, body, Pace, now)) Judged(node);
    }

    private void Judged(NodeId node)
    {
        Members.Changed(node);
        _version++;
    }

    /// <summary>Returns the state of a record's model for modification, and invalidates its view.</summary>
    private ModelParts Parts(Record record)
    {
        var model = RecordBodies.ModelOf(record);
        if (!_models.TryGetValue(model, out var parts)) _models[model] = parts = new ModelParts();
        Changed(parts);
        return parts;
    }

    private ModelParts? PartsOf(CopyKey copy) => _models.GetValueOrDefault(copy.Model);

    private void Changed(ModelParts parts)
    {
        parts.View = null;
        _version++;
    }

    private void TakeIntent(Record record)
    {
        var intents = Parts(record).Intents;
        var body = RecordBodies.ReleaseIntent(record);
        var key = (RecordBodies.SliceOf(record), record.Author);
        if (body.Cancelled) intents.Remove(key);
        else intents[key] = new SliceIntent(
            key.Item1, new ReleaseTicket((long)body.TicketMs, record.Author));
    }

    private void TakeOriginReport(Record record, OriginFinding? finding)
    {
        if (!OriginReports.IsAboutModel(record)) return;
        var known = _models.GetValueOrDefault(RecordBodies.ModelOf(record))?.OriginReports;
        if (finding == known?.GetValueOrDefault(record.Author)) return;
        if (finding is null) Parts(record).OriginReports.Remove(record.Author);
        else Parts(record).OriginReports[record.Author] = finding;
    }

    private ModelView? ViewOf(ModelParts parts)
    {
        if (parts.View is not null) return Seen(parts.View, parts);
        if (EntryChoice.Of(parts.Entries.Values, _founder, Curation) is not { } choice) return null;
        var entry = choice.Entry;
        var holders = parts.Holdings.Select(h => HolderOf(h.Key, h.Value, entry))
            .Where(h => !h.Verified.IsEmpty || !h.Trash.IsEmpty).ToImmutableArray();
        var claims = parts.Claims.Values.Where(c => c.Slice < entry.Slices);
        parts.View = new ModelView(entry, holders, [.. claims])
        {
            Intents = [.. parts.Intents.Values.Where(i => i.Slice < entry.Slices)],
            ChangedMs = choice.ChangedMs,
            AddedMs = choice.AddedMs,
            IsFounders = choice.Author == _founder,
            Origin = OriginOf(entry.ModelId, parts, holders),
        };
        return Seen(parts.View, parts);
    }

    private OriginView OriginOf(Hash256 model, ModelParts parts, ImmutableArray<Holder> holders)
    {
        if (parts.OriginReports.Count == 0) return OriginView.Unwatched;
        var reports = holders.Where(h => !h.Verified.IsEmpty && parts.OriginReports.ContainsKey(h.Node))
            .Select(h => new OriginWatcher(h.Node, parts.OriginReports[h.Node]));
        return OriginView.Of(model, reports, Pace);
    }

    private ModelView Seen(ModelView view, ModelParts parts)
    {
        if (_watched is null && view.IsWatched) return view;
        var watched = _watched?.Contains(parts.Bucket ??= Bucket.Of(view.Entry.ModelId, BucketBits)) ?? true;
        return watched == view.IsWatched ? view : parts.View = view with { IsWatched = watched };
    }

    private static Holder HolderOf(NodeId node, V1.Holding holding, Entry entry) => new(
        node, SliceSet.FromBitmap(holding.Verified.Span, entry.Slices),
        SliceSet.FromBitmap(holding.Releasing.Span, entry.Slices), holding.InPlace)
    {
        Trash = SliceSet.FromBitmap(holding.Trash.Span, entry.Slices),
        Away = SliceSet.FromBitmap(holding.Away.Span, entry.Slices),
        AwaySinceMs = (long)holding.AwaySinceMs,
    };
}
