using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// This node's copy of the gossiped records, from which all shared state is derived. For each key (author, kind and
/// subject) it keeps the record with the highest sequence number until that expires. No tombstones are needed, because
/// a replaced record expires no later than its replacement. Network rules and catalogue entries stay until they are
/// replaced or their author is no longer authorised.
/// </summary>
public sealed class GossipRecordSet
{
    /// <summary>Maximum time to live of network rules and catalogue entries, which are kept beyond it.</summary>
    public const long CatalogueTtlMs = 400L * 86_400_000;
    private const long LeaseTtlMs = 72L * 3_600_000;
    /// <summary>Maximum time to live of a proposal to add a model to the catalogue, and of its rejection.</summary>
    public const long ProposalTtlMs = 90L * 86_400_000;
    /// <summary>
    /// A node record or proposal with exactly this time to live retracts the record that it replaces.
    /// </summary>
    public const long RetractionTtlMs = 1_000;

    private readonly ISignatureVerifier _verifier;
    private readonly IVerifiedRecordCache? _known;
    private readonly RecordTable _table;
    private readonly RecordExpiryCalculator _expiries;
    private readonly SortedSet<NodeId> _equivocators = [];

    /// <summary>
    /// Creates an empty set. <paramref name="known"/> shares verified records with other sets in this process.
    /// <paramref name="salt"/> salts the hash tables and must be unknown to record authors.
    /// </summary>
    public GossipRecordSet(
        NetworkId network, ISignatureVerifier verifier, IVerifiedRecordCache? known = null, ulong salt = 0)
    {
        (Network, _verifier, _known) = (network, verifier, known);
        _table = new RecordTable(salt);
        _expiries = new RecordExpiryCalculator(_table);
        Census = new RecordCensus(salt);
    }

    /// <summary>The network whose records these are.</summary>
    public NetworkId Network { get; }
    /// <summary>The newest network rules signed by the network's founder, or null if none have arrived.</summary>
    public Charter? Charter { get; private set; }
    /// <summary>The timings set by the network rules, or the production timings until the rules arrive.</summary>
    public TimingProfile Timings { get; private set; } = TimingProfile.Real;
    /// <summary>The allowed clock skew between nodes, in milliseconds.</summary>
    public long ClockSkewMs => Timings.ClockSkewMs;
    /// <summary>
    /// How far the local clock is ahead of most peers' clocks; 0 if it is not. Expiry times allow for this, or a
    /// forward jump of the clock would expire every other node's records.
    /// </summary>
    public long AheadMs { get; set; }
    /// <summary>
    /// Whether peers agree with the local clock. If so, a stored record whose time-based sequence number is in the
    /// future must have been signed under a wrong clock, and any valid record may replace it.
    /// </summary>
    public bool IsClockConfirmed { get; set; }
    /// <summary>The records to compare with peers.</summary>
    internal RecordReconciliationIndex Index { get; } = new();
    internal RecordCensus Census { get; }

    internal ProposalLimiter Proposals { get; } = new();
    /// <summary>Authors that signed two different records with the same sequence number.</summary>
    public IReadOnlyCollection<NodeId> Equivocators => _equivocators;
    /// <summary>Number of live records.</summary>
    public int Count => _table.Count;
    /// <summary>Lower bound on the next expiry, on the monotonic clock.</summary>
    public long NextExpiryMs => _table.NextExpiryMs;
    /// <summary>All live records, ordered by key (author, kind and subject). Sorts on every call.</summary>
    public IEnumerable<Record> Records => List(_ => true);

    /// <summary>Finds a record by id; null if there is none.</summary>
    public Record? Find(Hash256 id) => _table.Find(id);

    /// <summary>The record whose id starts with these eight bytes (big-endian), or null.</summary>
    public Record? FindShort(ulong shortId) => _table.FindShort(shortId);

    /// <summary>Finds the current record with a key; null if there is none.</summary>
    public Record? Find(RecordKey key) => _table.Find(key);

    /// <summary>Returns the records that renew the given record's lease.</summary>
    public IEnumerable<Record> FindRenewals(Record record) => _expiries.FindRenewals(record);

    /// <summary>Finds any one record by an author; null if there is none.</summary>
    public Record? FindByAuthor(NodeId author)
    {
        foreach (var record in _table.All)
            if (record.Author == author)
                return record;
        return null;
    }

    /// <summary>Decodes a serialised record without checking whether to accept it; null if it is malformed.</summary>
    public Record? Read(ReadOnlyMemory<byte> bytes) => _known?.Find(bytes) ?? RecordEnvelopeCodec.Read(bytes, Network);

    /// <summary>Returns all records of an author, ordered by key.</summary>
    public IReadOnlyList<Record> ListByAuthor(NodeId author) => List(record => record.Author == author);

    /// <summary>Returns the records that match, ordered by key. Only those are copied and sorted.</summary>
    public IReadOnlyList<Record> List(Func<Record, bool> matches)
    {
        List<Record> found = [];
        foreach (var record in _table.All)
            if (matches(record))
                found.Add(record);
        found.Sort(static (a, b) => a.Key.CompareTo(b.Key));
        return found;
    }

    /// <summary>Removes and returns an author's records that are dated in the future, except permanent ones.</summary>
    public IReadOnlyList<Record> RemoveFutureDated(NodeId author, Instant now)
    {
        var horizon = now.UnixMs + ClockSkewMs;
        var future = Remove(List(r => r.Author == author && !r.IsPermanent && r.IsDatedAfter(horizon)));
        foreach (var record in future.Where(r => r.Kind == RecordKind.Renewal))
            _expiries.Update(null, record, ClockSkewMs, now);
        return future;
    }

    /// <summary>Applies the acceptance checks to a record, and stores it if it passes.</summary>
    public AddRecordResult Offer(Record record, Instant now) => Offer(record, mayBeFuture: false, now);

    /// <summary>
    /// Offers a record that this node has just signed or loaded from its database. Network rules and catalogue entries
    /// are accepted whatever their date, so that a wrong clock never hides the catalogue.
    /// </summary>
    public AddRecordResult OfferLocal(Record record, Instant now) => Offer(record, record.IsPermanent, now);

    private AddRecordResult Offer(Record record, bool mayBeFuture, Instant now)
    {
        var isVerified = ReferenceEquals(_known?.Find(record.Bytes), record);
        var verdict = Evaluate(record, isVerified, mayBeFuture, now);
        if (verdict is not (AddRecordResult.Accepted or AddRecordResult.Equivocation)) return verdict;
        if (verdict == AddRecordResult.Equivocation)
        {
            _equivocators.Add(record.Author);
            // The record with the smaller id is not stored, so it must not be reported as new.
            if (Find(record.Key)!.Id.CompareTo(record.Id) > 0) return AddRecordResult.Stale;
        }
        if (!isVerified) _known?.Add(record);
        Put(record, now);
        return verdict;
    }

    /// <summary>Whether a record is well formed and signed by its author, whatever its date.</summary>
    internal bool IsAuthentic(Record record) =>
        RecordBodyCodec.IsWellFormed(record) && RecordEnvelopeCodec.IsSigned(record, Network, _verifier);

    /// <summary>Removes and returns the expired records.</summary>
    public IReadOnlyList<Record> Expire(Instant now) =>
        now.MonotonicMs < _table.NextExpiryMs ? [] : Remove(_table.FindExpired(now.MonotonicMs));

    /// <summary>
    /// Removes and returns the records whose authors the new network rules no longer authorise. A node must not keep a
    /// record that others reject, or their sets would never converge.
    /// </summary>
    public IReadOnlyList<Record> DropUnauthorised() => Remove(List(record => !MayAuthor(record)));

    /// <summary>Removes and returns the proposals that a newly stored record displaces.</summary>
    public IReadOnlyList<Record> DropOldProposals(Record newest) =>
        newest.Kind == RecordKind.Proposal ? Remove(Proposals.FindSurplus(newest)) : [];

    /// <summary>
    /// Returns the current Unix time in milliseconds, less an allowance for clock errors. A record whose lifetime ends
    /// at or before that time counts as expired.
    /// </summary>
    internal long GetLeaseCutoffMs(Instant now) => AdjustToPeers(now).UnixMs - ClockSkewMs;

    private AddRecordResult Evaluate(Record record, bool isVerified, bool mayBeFuture, Instant now)
    {
        var stored = Find(record.Key);
        var horizon = now.UnixMs + ClockSkewMs;
        if (stored is not null)
        {
            if (stored.Id == record.Id) return AddRecordResult.Duplicate;
            var isMisdated = IsClockConfirmed && stored.Seq > (ulong)horizon;
            if (record.Seq < stored.Seq && !isMisdated) return AddRecordResult.Stale;
        }
        if (!mayBeFuture && record.IsDatedAfter(horizon)) return AddRecordResult.Future;
        if (record.TtlMs > GetMaxTtlMs(record.Kind)) return AddRecordResult.TooLongLived;
        if (!record.IsPermanent && record.IssuedMs + record.TtlMs <= GetLeaseCutoffMs(now) &&
            !_expiries.IsRenewed(record, now))
            return AddRecordResult.Expired;
        if (!isVerified && !RecordBodyCodec.IsWellFormed(record)) return AddRecordResult.Malformed;
        if (!MayAuthor(record)) return AddRecordResult.NotAuthorised;
        if (record.Kind == RecordKind.Proposal && Proposals.FindSurplus(record).Contains(record))
            return AddRecordResult.Stale;
        if (!isVerified && !RecordEnvelopeCodec.IsSigned(record, Network, _verifier))
            return AddRecordResult.BadSignature;
        return stored is not null && stored.Seq == record.Seq
            ? AddRecordResult.Equivocation : AddRecordResult.Accepted;
    }

    /// <summary>Returns the local time, set back to the peers' median time if the local clock is ahead.</summary>
    private Instant AdjustToPeers(Instant now) => now with { UnixMs = now.UnixMs - AheadMs };

    internal static long GetMaxTtlMs(RecordKind kind) => kind switch
    {
        RecordKind.Charter or RecordKind.Entry or RecordKind.Commit => CatalogueTtlMs,
        RecordKind.Proposal or RecordKind.Refusal => ProposalTtlMs,
        _ => LeaseTtlMs,
    };

    private bool MayAuthor(Record record) => record.Kind switch
    {
        RecordKind.Charter => record.Author.Hash == Network.Hash,
        RecordKind.Entry => MayCurate(record, record.GetBody(V1.Entry.Parser).Model),
        RecordKind.Commit => MayCurate(record, CommitCodec.Read(record).Commit.Model),
        RecordKind.Refusal => MayCurate(record, RecordBodyCodec.ReadRefusal(record).Model),
        RecordKind.MemberList => record.Subject is [< MemberList.Pages]
            && MayCurate(record, Charter?.FindCurator(record.Author)?.Scope ?? ""),
        _ => true,
    };

    private bool MayCurate(Record record, string model) => record.Author.Hash == Network.Hash ||
        (Charter is { } charter && charter.IsCurator(record.Author, model, record.IssuedMs));

    private void Put(Record record, Instant now)
    {
        var old = _table.Put(record, _expiries.ComputeExpiryMs(record, ClockSkewMs, AdjustToPeers(now)));
        if (old is not null) Forget(old);
        Index.Add(record.IndexItem);
        Census.Add(record);
        if (record.Kind == RecordKind.Renewal) _expiries.Update(record, old, ClockSkewMs, AdjustToPeers(now));
        if (record.Kind == RecordKind.Charter)
        {
            Charter = RecordBodyCodec.MapCharter(record);
            // Records that arrived before the rules were given the default allowance for clock skew.
            _table.ShiftExpiries(Charter.Policy.Timings.ClockSkewMs - ClockSkewMs);
            Timings = Charter.Policy.Timings;
        }
        if (record.Kind == RecordKind.Proposal) Proposals.Add(record);
    }

    private IReadOnlyList<Record> Remove(IReadOnlyList<Record> records)
    {
        foreach (var record in records)
            if (_table.Remove(record.Key) is { } old)
                Forget(old);
        return records;
    }

    private void Forget(Record old)
    {
        Index.Remove(old.IndexItem);
        Census.Remove(old);
        if (old.Kind == RecordKind.Proposal) Proposals.Remove(old);
    }
}
