using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>
/// Builds the network view incrementally. Each accepted or expired record invalidates the part that it affects, and
/// only those parts are rebuilt when a view is requested. The hash table's <paramref name="salt"/> must be unknown to
/// anyone generating node keys.
/// </summary>
internal sealed class SwarmViewBuilder(NodeId self, ulong salt = 0)
{
    private static readonly Comparer<ModelView> _byModelId =
        Comparer<ModelView>.Create((a, b) => a.Entry.ModelId.CompareTo(b.Entry.ModelId));

    private readonly SortedDictionary<Hash256, GossipedModelRecords> _models = [];
    private readonly FetchClaimTracker _claims = new(self);
    private ImmutableSortedDictionary<ReplicaKey, long> _failedAudits =
        ImmutableSortedDictionary<ReplicaKey, long>.Empty;
    private readonly SortedDictionary<RecordKey, Record> _memberLists = [];
    private ImmutableSortedDictionary<Hash256, SliceSet?> _unchecked =
        ImmutableSortedDictionary<Hash256, SliceSet?>.Empty;
    private ImmutableArray<DiskCheckPage> _diskChecks = [];
    private Charter? _charter;
    private NodeId _founder;
    private CuratorStorageBudgetChecker? _curation;

    // The models of the latest view, or default if the list may have changed, and those of them that are stale.
    private ImmutableArray<ModelView> _built;
    private readonly List<GossipedModelRecords> _stale = [];
    private bool _hasCachedViews;

    /// <inheritdoc cref="SwarmView.Version"/>
    public long Version { get; private set; }

    public MemberTable Members { get; } = new(self, salt);

    /// <summary>The names of the nodes that have announced that they left. A name may be empty.</summary>
    public ImmutableSortedDictionary<NodeId, string> Departed { get; private set; } =
        ImmutableSortedDictionary<NodeId, string>.Empty;

    private TimingProfile Timings => _charter?.Policy.Timings ?? TimingProfile.Real;

    /// <summary>
    /// Applies a record that the record set has accepted. An unchanged record leaves the view as it is, so lease
    /// renewals in an idle network do not trigger replanning.
    /// </summary>
    public void OnAccepted(Record record, Instant now)
    {
        switch (record.Kind)
        {
            case RecordKind.Charter:
                _charter = RecordBodyCodec.MapCharter(record);
                _founder = record.Author;
                UpdateRoster();
                break;
            case RecordKind.MemberList:
                _memberLists[record.Key] = record;
                UpdateRoster();
                break;
            case RecordKind.Node when record.IsRetraction:
                OnExpired(record, now);
                Departed = Departed.SetItem(record.Author, RecordBodyCodec.ReadNode(record).Name);
                break;
            case RecordKind.Entry when RecordBodyCodec.IsMisnamed(record):
                OnExpired(record, now);
                break;
            case RecordKind.Node:
                Departed = Departed.Remove(record.Author);
                if (Members.Apply(record, now)) Version++;
                break;
            case RecordKind.Entry:
                GetForRelisting(record).Entries[record.Author] = RecordBodyCodec.ReadCuratedEntry(record);
                InvalidateBudgets();
                break;
            case RecordKind.Commit:
                var model = GetForRelisting(record);
                model.Commits = model.Commits.SetItem(record.Key, CommitCodec.Read(record));
                break;
            case RecordKind.Holding:
                ApplyHolding(record, now);
                break;
            case RecordKind.Claim:
                if (_claims.Apply(GetForUpdate(record), record, Timings, now)) OnReliabilityChanged(record.Author);
                break;
            case RecordKind.ReleaseIntent:
                ApplyIntent(record);
                break;
            case RecordKind.OriginReport:
                ApplyOriginReport(record, OriginAvailabilityCodec.Read(record));
                break;
        }
    }

    public void OnExpired(Record record, Instant now)
    {
        switch (record.Kind)
        {
            case RecordKind.MemberList:
                _memberLists.Remove(record.Key);
                UpdateRoster();
                break;
            case RecordKind.Node:
                Members.Remove(record.Author);
                Departed = Departed.Remove(record.Author);
                Version++;
                break;
            case RecordKind.Entry:
                GetForRelisting(record).Entries.Remove(record.Author);
                InvalidateBudgets();
                break;
            case RecordKind.Commit:
                var model = GetForRelisting(record);
                model.Commits = model.Commits.Remove(record.Key);
                break;
            case RecordKind.Holding:
                GetForUpdate(record).Holdings.Remove(record.Author);
                GetForUpdate(record).HeldSinceMs.Remove(record.Author);
                break;
            case RecordKind.Claim:
                FetchClaimTracker.End(GetForUpdate(record), record, now);
                break;
            case RecordKind.ReleaseIntent:
                GetForUpdate(record).Intents.Remove((RecordBodyCodec.GetSlice(record), record.Author));
                break;
            case RecordKind.OriginReport:
                ApplyOriginReport(record, finding: null);
                break;
        }
    }

    /// <summary>
    /// Returns the current view of the network; null until the network rules have arrived. Nodes that are not in
    /// <paramref name="suspects"/> are assumed to be online. For the others, <paramref name="absentSinceMs"/> returns
    /// the monotonic time at which the node went offline, or null if it is online.
    /// </summary>
    public SwarmView? Build(Func<NodeId, long?> absentSinceMs, IReadOnlyCollection<NodeId> suspects)
    {
        if (_charter is null) return null;
        var nodes = Members.GetViews(absentSinceMs, suspects, _claims.Reputation);
        return new SwarmView
        {
            Version = Version,
            Self = self,
            JoinedMs = Members.Roster.IsApproved(self) ? null : Members.Admission.JoinedMs,
            Policy = _charter.Policy,
            EpochSalt = Hash256.Compute("weightswarm epoch 0"u8),
            Nodes = nodes,
            OverLimit = Members.OverLimit,
            StandingElsewhere = Members.EstimateStandingElsewhere(),
            Models = BuildModels(),
            FailedAudits = _failedAudits,
            Unchecked = _unchecked,
            DiskChecks = _diskChecks,
        };
    }

    public void SetUnchecked(ImmutableSortedDictionary<Hash256, SliceSet?> slices)
    {
        _unchecked = slices;
        Version++;
    }

    public void SetDiskChecks(ImmutableArray<DiskCheckPage> pages)
    {
        _diskChecks = pages;
        Version++;
    }

    /// <summary>Applies the rules and member lists, and replaces the owner's blocks if they are given.</summary>
    public void UpdateRoster(ImmutableSortedSet<NodeId>? blockedHere = null)
    {
        Members.SetRoster(new MemberRoster(
            _charter, MemberList.Read(_memberLists.Values, _founder), blockedHere ?? Members.Roster.BlockedHere));
        InvalidateEntries();
        Version++;
    }

    public void SetLocations(IReadOnlyDictionary<NodeId, MemberLocation> locations)
    {
        if (Members.SetLocations(locations)) Version++;
    }

    public void SetFailedAudits(ImmutableSortedDictionary<ReplicaKey, long> copies)
    {
        _failedAudits = copies;
        Version++;
    }

    /// <summary>Sets whether a node has passed an audit of a model.</summary>
    public void SetProved(NodeId node, Hash256 model, bool isProved)
    {
        var records = _models.GetOrAdd(model);
        var hasChanged = isProved ? records.Proved.Add(node) : records.Proved.Remove(node);
        if (hasChanged && !Members.Roster.IsApproved(node)) Invalidate(records);
    }

    /// <summary>Sets the Unix times of a member's <see cref="AuditSilence"/>; null if it answers.</summary>
    public void SetSilence(NodeId node, (long SinceMs, long ProvedMs)? silence)
    {
        if (Members.SetSilence(node, silence)) Version++;
    }

    internal FetchClaimProgress? FindAttempt(ReplicaKey claim) => _models.TryGetValue(claim.Model, out var records) &&
        records.Attempts.TryGetValue((claim.Slice, claim.Holder), out var attempt) ? attempt : null;

    /// <summary>Ignores the progress that a node reports for a download unless it supplies Merkle proofs.</summary>
    internal void RequireProof(ReplicaKey claim, long ttlMs, Instant now) =>
        ChangeClaim(claim, attempt => attempt.AsSuspect(ttlMs, now.MonotonicMs));

    /// <summary>
    /// Accepts the downloaded parts of a slice that a node reported at <paramref name="reportedAtMs"/>. Call after the
    /// node has sent a valid Merkle proof for a random block in them.
    /// </summary>
    internal void OnProven(ReplicaKey claim, SliceProgressMap proven, long reportedAtMs, Instant now)
    {
        _claims.Reputation.RecordProof(claim.Holder, now.MonotonicMs);
        ChangeClaim(claim, attempt => attempt.WithProof(proven, reportedAtMs));
    }

    /// <summary>Records that a node did not conclusively prove that it has the data it reported downloading.</summary>
    internal void OnUnproven(ReplicaKey claim) => _claims.Reputation.RecordMissingProof(claim.Holder);

    /// <summary>Records that a node fetching a model slice failed to prove the progress that it reported.</summary>
    internal void OnDisproved(ReplicaKey claim)
    {
        OnUnproven(claim);
        ChangeClaim(claim, attempt => attempt.AsDisproved());
    }

    /// <summary>The storage that each curator has used, and which of its catalogue entries fit in its budget.</summary>
    public CuratorStorageBudgetChecker Curation => _curation ??=
        CuratorStorageBudgetChecker.Compute(_charter, _models.Values.SelectMany(m => m.Entries.Values));

    /// <summary>Returns every author's catalogue entry for a model, withdrawals included, ordered by author.</summary>
    internal IReadOnlyCollection<AuthoredCatalogueEntry> GetEntries(Hash256 model) =>
        _models.TryGetValue(model, out var records) ? records.Entries.Values : [];

    internal SignedCommits GetCommits(Hash256 model) => _models.TryGetValue(model, out var records)
        ? SignedCommits.Gather(records.Entries.Values, records.Commits.Values, _founder, Curation, _charter)
        : new(_founder, []);

    /// <summary>Whether a node has announced the release of a slice, or has it in its trash.</summary>
    internal bool IsHandingOver(ReplicaKey copy) => _models.TryGetValue(copy.Model, out var records)
        && records.Holdings.TryGetValue(copy.Holder, out var holding) && !Members.Roster.IsBlocked(copy.Holder)
        && (records.Intents.ContainsKey((copy.Slice, copy.Holder))
            || SliceSet.FromBitmap(holding.Releasing.Span, 8 * holding.Releasing.Length).Contains(copy.Slice)
            || SliceSet.FromBitmap(holding.Trash.Span, 8 * holding.Trash.Length).Contains(copy.Slice));

    internal IEnumerable<ModelWithdrawal> ListWithdrawals() => _models.Keys
        .Where(model => GetEntries(model).Any(authored => !authored.Entry.Active))
        .Select(FindWithdrawal).OfType<ModelWithdrawal>();

    internal ModelWithdrawal? FindWithdrawal(Hash256 model)
    {
        if (FindDecidingEntry(model) is not { Entry: { Active: false } entry } signed) return null;
        // The founder may sign this entry again, which would validate names outside the curator's scope.
        if (_charter?.FindCurator(signed.Author) is { Scope: { Length: > 0 } scope })
            entry = entry with
            {
                Aliases = entry.Aliases.LimitToScope(scope),
                Attachments = entry.Attachments
                    .RemoveAll(one => !one.Model.StartsWith(scope, StringComparison.Ordinal)),
            };
        entry = entry.WithCommits(GetCommits(model).Decide().Overrule(entry.Commits));
        return new ModelWithdrawal(entry, signed.Author == _founder && !signed.IsInherited)
        {
            Author = signed.Author,
            WithdrawnMs = signed.Dates.ChangedMs,
        };
    }

    /// <summary>
    /// Finds the catalogue entry that is in effect for a model. If the model is no longer listed, returns the entry
    /// that withdrew it; null if there is neither.
    /// </summary>
    internal AuthoredCatalogueEntry? FindDecidingEntry(Hash256 model)
    {
        if (!_models.TryGetValue(model, out var records)) return null;
        var entries = records.Entries;
        if (GetListing(records) is { } choice) return entries[choice.Author];
        return entries.GetValueOrDefault(_founder) ?? entries.Values.FirstOrDefault(e => !e.Entry.Active);
    }

    /// <summary>
    /// Discards every cached <see cref="ModelView"/> if a curator may add only a limited number of
    /// bytes, because one changed entry can move its other entries over or under that limit.
    /// </summary>
    private void InvalidateBudgets()
    {
        (_curation, _built) = (null, default);
        if (_charter is { } charter && charter.Curators.Any(c => c.BudgetBytes > 0)) InvalidateEntries();
    }

    private void InvalidateEntries()
    {
        (_curation, _built) = (null, default);
        if (!_hasCachedViews) return;
        foreach (var records in _models.Values) (records.View, records.Listing) = (null, null);
        _hasCachedViews = false;
    }

    /// <summary>Lists the catalogued models. Unless an entry has changed, only the stale ones are visited.</summary>
    private ImmutableArray<ModelView> BuildModels()
    {
        if (_built.IsDefault) _built = [.. _models.Values.Select(GetView).OfType<ModelView>()];
        else if (_stale.Count > 0)
        {
            var patched = _built.ToBuilder();
            foreach (var view in _stale.Select(GetView)) patched[_built.BinarySearch(view!, _byModelId)] = view!;
            _built = patched.MoveToImmutable();
        }
        _stale.Clear();
        _hasCachedViews = true;
        return _built;
    }

    private void ApplyHolding(Record record, Instant now)
    {
        var body = RecordBodyCodec.ReadHolding(record);
        var known = _models.GetValueOrDefault(RecordBodyCodec.GetModel(record))?.Holdings.GetValueOrDefault(
            record.Author);
        if (body.Equals(known)) return;
        var records = GetForUpdate(record);
        records.Holdings[record.Author] = body;
        if (known is not { Verified.IsEmpty: false }) records.HeldSinceMs[record.Author] = now.MonotonicMs;
        foreach (var node in _claims.Settle(records, record.Author, known, body, Timings, now))
            OnReliabilityChanged(node);
    }

    private void OnReliabilityChanged(NodeId node)
    {
        Members.Invalidate(node);
        Version++;
    }

    /// <summary>Returns the state of the model that a record is about, and marks it as changed.</summary>
    private GossipedModelRecords GetForUpdate(Record record)
    {
        var model = RecordBodyCodec.GetModel(record);
        var records = _models.GetOrAdd(model);
        Invalidate(records);
        return records;
    }

    private GossipedModelRecords GetForRelisting(Record record)
    {
        var records = GetForUpdate(record);
        records.Listing = null;
        return records;
    }

    // Cached apart from the view, because a model may have thousands of commits, and its holdings change often.
    private EffectiveCatalogueEntry? GetListing(GossipedModelRecords records)
    {
        _hasCachedViews = true;
        return records.Listing ??= EffectiveCatalogueEntry.Select(
            records.Entries.Values, _founder, Curation, _charter, records.Commits.Values);
    }

    private void ChangeClaim(ReplicaKey claim, Func<FetchClaimProgress, FetchClaimProgress> change)
    {
        if (_models.TryGetValue(claim.Model, out var records) && FetchClaimTracker.Change(records, claim, change))
            Invalidate(records);
    }

    private void Invalidate(GossipedModelRecords records)
    {
        if (records.View is not null) _stale.Add(records);
        records.View = null;
        Version++;
    }

    private void ApplyIntent(Record record)
    {
        var intents = GetForUpdate(record).Intents;
        var body = RecordBodyCodec.ReadReleaseIntent(record);
        var key = (RecordBodyCodec.GetSlice(record), record.Author);
        if (body.Cancelled) intents.Remove(key);
        else intents[key] = new AnnouncedRelease(
            key.Item1, new ReleaseTicket((long)body.TicketMs, record.Author))
        {
            Beneficiary = body.Beneficiary.Length == Hash256.Size ? new Hash256(body.Beneficiary.Span) : null,
        };
    }

    private void ApplyOriginReport(Record record, OriginCheckResult? finding)
    {
        if (!OriginAvailabilityCodec.IsAboutModel(record)) return;
        var known = _models.GetValueOrDefault(RecordBodyCodec.GetModel(record))?.OriginReports;
        if (finding == known?.GetValueOrDefault(record.Author)) return;
        if (finding is null) GetForUpdate(record).OriginReports.Remove(record.Author);
        else GetForUpdate(record).OriginReports[record.Author] = finding;
    }

    private ModelView? GetView(GossipedModelRecords records)
    {
        if (records.View is not null) return records.View;
        if (GetListing(records) is not { } choice) return null;
        var entry = choice.Entry;
        var holders = records.Holdings.Select(h => CreateHolder(h.Key, h.Value, entry, records))
            .Where(h => !h.Verified.IsEmpty || !h.Trash.IsEmpty).ToImmutableArray();
        var claims = records.Claims.Values.Where(c => c.Slice < entry.Slices);
        return records.View = new ModelView(entry, holders, [.. claims])
        {
            Intents = [.. records.Intents.Values.Where(i => i.Slice < entry.Slices)],
            Commits = CreateCommits(entry, records, holders),
            FetchRates = records.FetchRates,
            ChangedMs = choice.ChangedMs,
            AddedMs = choice.AddedMs,
            IsFounderEntry = choice.Author == _founder,
            Author = choice.Author,
            Origin = CreateOriginView(entry.ModelId, records, holders),
        };
    }

    private static CommitHoldings CreateCommits(
        CatalogueEntry entry, GossipedModelRecords records, ImmutableArray<ModelSlicesOnNode> holders)
    {
        if (entry.Attachments.IsEmpty) return CommitHoldings.None;
        return new CommitHoldings(entry, records.Holdings
            .Where(holding => !holding.Value.Commits.IsEmpty || holders.BinarySearch(holding.Key) is not null)
            .ToImmutableSortedDictionary(holding => holding.Key, holding => holding.Value.Commits));
    }

    private OriginAvailabilityVerdict CreateOriginView(
        Hash256 model, GossipedModelRecords records, ImmutableArray<ModelSlicesOnNode> holders)
    {
        if (records.OriginReports.Count == 0) return OriginAvailabilityVerdict.Unwatched;
        var reports = records.OriginReports.Where(report => !Members.Roster.IsBlocked(report.Key))
            .Select(report => new OriginAvailabilityReport(report.Key, report.Value));
        return OriginAvailabilityVerdict.FromReports(
            model, [.. reports], Timings, node => holders.BinarySearch(node) is { Verified.IsEmpty: false });
    }

    private ModelSlicesOnNode CreateHolder(
        NodeId node, V1.Holding holding, CatalogueEntry entry, GossipedModelRecords records)
    {
        var verified = SliceSet.FromBitmap(holding.Verified.Span, entry.Slices);
        var isBelieved = node == self || records.Proved.Contains(node) || Members.Roster.IsApproved(node);
        return new(node, verified, SliceSet.FromBitmap(holding.Releasing.Span, entry.Slices), holding.InPlace)
        {
            IsPinned = holding.Pinned,
            Waits = holding.Waits,
            UncheckedSinceMs = isBelieved || verified.IsEmpty ? null : records.HeldSinceMs[node],
            Trash = SliceSet.FromBitmap(holding.Trash.Span, entry.Slices),
            Unavailable = SliceSet.FromBitmap(holding.Away.Span, entry.Slices),
            UnavailableSinceMs = (long)holding.AwaySinceMs,
        };
    }
}
