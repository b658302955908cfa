using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// The records that this node knows, and that all nodes exchange until everybody has the same. Each record is the value
/// of one register, named by author, kind and subject; of two values the one with the higher number stays. Whatever
/// else the node knows follows from this set. A record leaves it when its lease is over. An old copy that comes back is
/// refused for its number before then, and for its time after, so the set need not remember what it has dropped.
/// Charters and entries are permanent: they stay until they are replaced or their author loses the right to them.
/// </summary>
public sealed class RecordSet
{
    /// <summary>The longest lease of a charter or entry. Daemons of version 0.1 drop the record after it.</summary>
    public const long CatalogueTtlMs = 400L * 86_400_000;
    private const long LeaseTtlMs = 72L * 3_600_000;
    /// <summary>Proposals, and what curators say to them, live so long at most.</summary>
    public const long ProposalTtlMs = 90L * 86_400_000;
    /// <summary>The lease of a node record or proposal whose only purpose is to end the previous one.</summary>
    public const long RetractionTtlMs = 1_000;

    private readonly ISignatureVerifier _verifier;
    private readonly IKnownRecords? _known;
    private readonly RecordTable _table;
    private readonly RecordLeases _leases;
    private readonly RecordIndexes _indexes;
    private readonly SortedSet<NodeId> _equivocators = [];
    private readonly SortedDictionary<NodeId, SortedDictionary<RecordKey, Record>> _proposals = [];
    private KeptBuckets? _kept;

    /// <summary>An empty set.</summary>
    /// <param name="network">The network whose records these are.</param>
    /// <param name="verifier">Checks signatures.</param>
    /// <param name="known">What other sets in this process have read and checked; null where there are none.</param>
    /// <param name="salt">Of the tables; those who make records must not know it.</param>
    public RecordSet(NetworkId network, ISignatureVerifier verifier, IKnownRecords? known = null, ulong salt = 0)
    {
        (Network, _verifier, _known) = (network, verifier, known);
        _table = new RecordTable(salt);
        _leases = new RecordLeases(_table);
        _indexes = new RecordIndexes(_table);
    }

    /// <summary>The network whose records these are.</summary>
    public NetworkId Network { get; }
    /// <summary>The founder's newest charter, or null while it is not known.</summary>
    public Charter? Charter { get; private set; }
    /// <summary>The charter's pace once it is known; before, the real one.</summary>
    public Pace Pace { get; private set; } = Pace.Real;
    /// <summary>How far clocks may differ.</summary>
    public long ClockSkewMs => Pace.ClockSkewMs;
    /// <summary>How far (ms) the own clock is ahead of those of most peers; 0 while they agree. A lease is over only
    /// where both say so: else a node whose clock was set ahead forgets all others.</summary>
    public long AheadMs { get; set; }
    /// <summary>Whether peers confirm the local clock. A stored record numbered in the future was then signed under a
    /// wrong clock, and any valid record may replace it.</summary>
    public bool IsClockConfirmed { get; set; }
    /// <summary>The records that are compared with everybody's: all of them or, while the node keeps some buckets only,
    /// those of no bucket.</summary>
    public RecordIndex Index => _indexes.Main;
    /// <summary>The same records by bucket, for nodes that keep some only.</summary>
    internal RecordIndexes Indexes => _indexes;
    /// <summary>Whether the node keeps the records of some buckets only.</summary>
    internal bool IsParted => _kept is not null;
    /// <summary>Authors that signed two bodies for one seq.</summary>
    public IReadOnlyCollection<NodeId> Equivocators => _equivocators;
    /// <summary>Number of live records.</summary>
    public int Count => _table.Count;
    /// <summary>Before then (monotonic) no lease ends.</summary>
    public long NextExpiryMs => _table.NextEndMs;
    /// <summary>Every live record, ordered by register. They are sorted for it.</summary>
    public IEnumerable<Record> Records => Sorted(_table.All.ToArray());

    /// <summary>The record of that id, or null.</summary>
    public Record? Find(Hash256 id) => _table.Find(id);

    /// <summary>The record whose id starts with these eight bytes (big-endian), or null.</summary>
    public Record? FindShort(ulong shortId) => _table.FindShort(shortId);

    /// <summary>The value of a register, or null.</summary>
    public Record? Find(RecordKey key) => _table.Find(key);

    /// <summary>The renewals in this set that list a record.</summary>
    public IEnumerable<Record> RenewalsOf(Record record) => _leases.RenewalsOf(record);

    /// <summary>Some record of an author, or null.</summary>
    public Record? OfAuthor(NodeId author)
    {
        foreach (var record in _table.All)
            if (record.Author == author)
                return record;
        return null;
    }

    /// <summary>Offers the bytes of an envelope; <paramref name="record"/> is set whenever they could be
    /// read.</summary>
    public Acceptance Offer(ReadOnlyMemory<byte> bytes, Instant now, out Record? record)
    {
        record = Read(bytes);
        return record is null ? Acceptance.Malformed : Offer(record, now);
    }

    /// <summary>The record of an envelope, not judged yet; null when it is none within the limits.</summary>
    public Record? Read(ReadOnlyMemory<byte> bytes) => _known?.Find(bytes) ?? EnvelopeCodec.Read(bytes, Network);

    /// <summary>All records of an author, ordered by register.</summary>
    public IReadOnlyList<Record> ListByAuthor(NodeId author)
    {
        List<Record> found = [];
        foreach (var record in _table.All)
            if (record.Author == author)
                found.Add(record);
        return Sorted([.. found]);
    }

    /// <summary>Removes and returns an author's future-dated records, except permanent ones.</summary>
    public IReadOnlyList<Record> TakeOutFuture(NodeId author, Instant now)
    {
        var horizon = now.UnixMs + ClockSkewMs;
        var future = ListByAuthor(author).Where(r => !r.IsPermanent && r.IsDatedAfter(horizon)).ToList();
        foreach (var record in future) Remove(record.Key);
        foreach (var record in future.Where(r => r.Kind == RecordKind.Renewal))
            _leases.Update(null, record, ClockSkewMs, now);
        return future;
    }

    /// <summary>Offers a record.</summary>
    public Acceptance Offer(Record record, Instant now) => Offer(record, mayBeFuture: false, now);

    /// <summary>
    /// Offers a record that this node stored or signed. A permanent one is accepted whatever its date, so that a wrong
    /// clock never hides the catalogue.
    /// </summary>
    public Acceptance OfferLocal(Record record, Instant now) => Offer(record, record.IsPermanent, now);

    private Acceptance Offer(Record record, bool mayBeFuture, Instant now)
    {
        var isGood = ReferenceEquals(_known?.Find(record.Bytes), record);
        var verdict = Judge(record, isGood, mayBeFuture, now);
        if (verdict is not (Acceptance.Accepted or Acceptance.Equivocation)) return verdict;
        if (verdict == Acceptance.Equivocation)
        {
            _equivocators.Add(record.Author);
            // The smaller id is not kept, so it must not be taken for news either.
            if (Find(record.Key)!.Id.CompareTo(record.Id) > 0) return Acceptance.Stale;
        }
        if (!isGood) _known?.Add(record);
        Put(record, now);
        return verdict;
    }

    /// <summary>Drops every record whose lease is over, and answers them.</summary>
    public IReadOnlyList<Record> Expire(Instant now)
    {
        if (now.MonotonicMs < _table.NextEndMs) return [];
        var gone = _table.Ended(now.MonotonicMs);
        foreach (var record in gone) Remove(record.Key);
        return gone;
    }

    /// <summary>
    /// Drops, and answers, the records of those who may not say them any more: after a new charter. What one node would
    /// not accept another must not keep, or their sets never become equal.
    /// </summary>
    public IReadOnlyList<Record> DropUnauthorised()
    {
        var gone = Records.Where(record => !MayAuthor(record)).ToList();
        foreach (var record in gone) Remove(record.Key);
        return gone;
    }

    /// <summary>
    /// Drops, and answers, the proposals that are too many now that this one is here: of each author the newest count,
    /// which is the same in every node's set whatever the order in which they came.
    /// </summary>
    public IReadOnlyList<Record> DropOldProposals(Record newest)
    {
        if (newest.Kind != RecordKind.Proposal) return [];
        var gone = _proposals[newest.Author].Values.OrderByDescending(r => r.Seq).ThenBy(r => r.Id)
            .Skip(Proposal.MaxOfOne).ToList();
        foreach (var record in gone) Remove(record.Key);
        return gone;
    }

    /// <summary>From now on the set has the records of some buckets only.</summary>
    /// <returns>Those that leave it, in the order of their registers.</returns>
    internal IReadOnlyList<Record> Keep(KeptBuckets kept)
    {
        List<Record> gone = [];
        foreach (var record in _table.All)
            if (!kept.Has(record))
                gone.Add(record);
        gone.Sort(static (a, b) => a.Key.CompareTo(b.Key));
        foreach (var record in gone) Remove(record.Key);
        if (IsParted) _indexes.Trim(kept);
        else _indexes.Part(kept.Bits);
        _kept = kept;
        return gone;
    }

    /// <summary>From now on the set has all records.</summary>
    internal void KeepAll()
    {
        _kept = null;
        _indexes.Join();
    }

    /// <summary>Leases that ended at or before this time (Unix milliseconds) are over.</summary>
    internal long GetLeaseCutoffMs(Instant now) => Earlier(now).UnixMs - ClockSkewMs;

    private bool IsOneProposalTooMany(Record record) =>
        record.Kind == RecordKind.Proposal
        && _proposals.TryGetValue(record.Author, out var known)
        && known.Values.Count(r => r.Key != record.Key && r.Seq > record.Seq) >= Proposal.MaxOfOne;

    private Acceptance Judge(Record record, bool isGood, bool mayBeFuture, Instant now)
    {
        var stored = Find(record.Key);
        var horizon = now.UnixMs + ClockSkewMs;
        if (stored is not null)
        {
            if (stored.Id == record.Id) return Acceptance.Duplicate;
            var isMisdated = IsClockConfirmed && stored.Seq > (ulong)horizon;
            if (record.Seq < stored.Seq && !isMisdated) return Acceptance.Stale;
        }
        if (_kept?.Has(record) == false) return Acceptance.NotSubscribed;
        if (!mayBeFuture && record.IsDatedAfter(horizon)) return Acceptance.Future;
        if (record.TtlMs > LongestTtlMs(record.Kind)) return Acceptance.TooLongLived;
        if (!record.IsPermanent && record.IssuedMs + record.TtlMs <= GetLeaseCutoffMs(now) &&
            !_leases.IsRenewed(record, now))
            return Acceptance.Expired;
        if (!isGood && !RecordBodies.IsWellFormed(record)) return Acceptance.Malformed;
        if (!MayAuthor(record)) return Acceptance.NotAuthorised;
        if (IsOneProposalTooMany(record)) return Acceptance.Stale;
        if (!isGood && !EnvelopeCodec.IsSigned(record, Network, _verifier)) return Acceptance.BadSignature;
        return stored is not null && stored.Seq == record.Seq ? Acceptance.Equivocation : Acceptance.Accepted;
    }

    /// <summary>Now by the own clock or by that of most peers, whichever is behind.</summary>
    private Instant Earlier(Instant now) => now with { UnixMs = now.UnixMs - AheadMs };

    private static long LongestTtlMs(RecordKind kind) => kind switch
    {
        RecordKind.Charter or RecordKind.Entry => CatalogueTtlMs,
        RecordKind.Proposal or RecordKind.Refusal => ProposalTtlMs,
        _ => LeaseTtlMs,
    };

    private bool MayAuthor(Record record) => record.Kind switch
    {
        RecordKind.Charter => record.Author.Hash == Network.Hash,
        RecordKind.Entry => MayCurate(record, record.Parsed(V1.Entry.Parser).Model),
        RecordKind.Refusal => MayCurate(record, RecordBodies.Refusal(record).Model),
        _ => true,
    };

    private bool MayCurate(Record record, string model) => record.Author.Hash == Network.Hash ||
        Charter is { } charter && charter.IsCurator(record.Author, model, record.IssuedMs);

    private void Put(Record record, Instant now)
    {
        var old = _table.Put(record, _leases.EndMs(record, ClockSkewMs, Earlier(now)));
        if (old is not null) Forget(old);
        _indexes.Add(record);
        if (record.Kind == RecordKind.Renewal) _leases.Update(record, old, ClockSkewMs, Earlier(now));
        if (record.Kind == RecordKind.Charter)
        {
            Charter = RecordBodies.Charter(record);
            Pace = Charter.Policy.Pace;
        }
        if (record.Kind != RecordKind.Proposal) return;
        if (!_proposals.TryGetValue(record.Author, out var proposals)) _proposals[record.Author] = proposals = [];
        proposals[record.Key] = record;
    }

    private void Remove(RecordKey key)
    {
        if (_table.Remove(key) is { } old) Forget(old);
    }

    private void Forget(Record old)
    {
        _indexes.Remove(old);
        if (old.Kind == RecordKind.Proposal && _proposals[old.Author].Remove(old.Key) &&
            _proposals[old.Author].Count == 0)
            _proposals.Remove(old.Author);
    }

    private static Record[] Sorted(Record[] records)
    {
        Array.Sort(records, static (a, b) => a.Key.CompareTo(b.Key));
        return records;
    }
}
