using System.Collections.Immutable;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// A node's persistent state (sequence number, records and slices), and the effect of losing power or the database. The
/// database and the files can disagree: a slice may be recorded as verified but missing, or present but unrecorded.
/// </summary>
internal sealed class SimDisk(Registers registers, long quotaBytes) : ISequenceNumberSource
{
    private const int MaxReached = 64;

    /// <summary>As in the daemon: after power loss, slices verified this close to the last one are suspect.</summary>
    private const long SuspectWindowMs = 10 * 60_000;

    private readonly Dictionary<NodeId, long> _firstSeenMs = [];
    private Record?[] _records = [];
    private SavedPeerState _savedPeers = new();
    private readonly List<RememberedPeer> _reached = [];
    private readonly SortedDictionary<(Hash256 Model, int Slice), long> _verifiedMs = [];
    private LyingCache? _lyingFiles, _lyingStore;
    private bool _lostPower;

    /// <summary>Creates the disk of a standalone node.</summary>
    public SimDisk(long quotaBytes)
        : this(new Registers(), quotaBytes)
    {
    }

    /// <summary>Peer state to load at the next start.</summary>
    public SavedPeerState SavedPeers => _savedPeers with
    {
        Known = [.. _firstSeenMs.Select(m => (m.Key, m.Value))],
        Reached = [.. _reached.AsEnumerable().Reverse()],
    };

    public void Save(IReadOnlyList<RememberedPeer> anchors) =>
        _savedPeers = _savedPeers with { Anchors = [.. anchors] };

    /// <summary>Records a reached peer. Keeps the last 64, oldest first.</summary>
    public void AddReached(RememberedPeer peer)
    {
        if (_reached.FindIndex(r => r.Node == peer.Node) is >= 0 and var known) _reached.RemoveAt(known);
        else if (_reached.Count == MaxReached) _reached.RemoveAt(0);
        _reached.Add(peer);
    }

    public void AddKnown(NodeId node, long unixMs) => _firstSeenMs.TryAdd(node, unixMs);

    public SortedDictionary<Hash256, ImmutableSortedDictionary<int, long>> SurplusTimers { get; } = [];

    /// <summary>Audit results.</summary>
    public SortedDictionary<ReplicaKey, ReplicaAuditHistory> Audits { get; } = [];

    public void Save(CoreOutput.SaveAuditHistoryRequest kept)
    {
        if (kept.Audits is { } audits) Audits[kept.Copy] = audits;
        else Audits.Remove(kept.Copy);
    }

    public SortedDictionary<NodeId, HolderAuditHistory> Holders { get; } = [];

    public void Save(CoreOutput.SaveHolderHistoryRequest kept)
    {
        if (kept.History is { } history) Holders[kept.Holder] = history;
        else Holders.Remove(kept.Holder);
    }

    /// <summary>The highest sequence number issued or skipped.</summary>
    public ulong LastSeq { get; set; }

    /// <summary>Stored records, ordered by register.</summary>
    public IEnumerable<Record> Records => _records.OfType<Record>().OrderBy(r => r.Key);

    /// <summary>Intact slices, with the donation bytes each uses (0 if stored in place).</summary>
    public SliceStore Intact { get; } = new();

    /// <summary>Released slices that are not yet deleted, with their sizes.</summary>
    public SliceStore Trash { get; } = new();

    public long QuotaBytes { get; set; } = quotaBytes;

    /// <summary>Donation bytes used by complete slices, partial slices and the trash.</summary>
    public long UsedBytes => Intact.Bytes + Trash.Bytes + PartialBytes.Values.Sum();

    /// <summary>Usage allowed above the quota: the usage at the time the owner reduced the quota.</summary>
    public long MaxBytes { get; set; }

    public bool Has(Hash256 model, int slice) => Intact.Contains((model, slice));

    public ulong Next(long unixMs)
    {
        OnSeqChanging(LastSeq);
        return LastSeq = Math.Max(LastSeq + 1, (ulong)unixMs);
    }

    public void JumpAbove(ulong seq)
    {
        OnSeqChanging(LastSeq);
        LastSeq = Math.Max(LastSeq, seq);
    }

    ulong ISequenceNumberSource.Last => LastSeq;

    public void RewindTo(ulong seq)
    {
        OnSeqChanging(LastSeq);
        LastSeq = seq;
    }

    public void Save(Record record)
    {
        ref var kept = ref registers.GetSlot(ref _records, record.Key);
        OnRecordChanging(record.Key, kept);
        kept = record;
    }

    public void Forget(Record record)
    {
        ref var kept = ref registers.GetSlot(ref _records, record.Key);
        if (kept?.Id != record.Id) return;
        OnRecordChanging(record.Key, kept);
        kept = null;
    }

    /// <summary>Returns a register's stored record, or null.</summary>
    public Record? Find(RecordKey key) => registers.GetSlot(ref _records, key);

    /// <summary>Replaces the records and the sequence number, as restoring a backup does.</summary>
    public void RestoreBackup(IReadOnlyCollection<Record> records, ulong lastSeq)
    {
        Array.Clear(_records);
        foreach (var record in records) Save(record);
        LastSeq = lastSeq;
    }

    /// <summary>Returns the simulation time.</summary>
    public Func<long> NowMs { get; init; } = () => 0;

    /// <summary>Makes the disk acknowledge flushes that it has not performed.</summary>
    public void StartLying() => (_lyingFiles, _lyingStore) = (new LyingCache(), new LyingCache());

    public bool Lies => _lyingFiles is not null;

    /// <summary>Whether a slice reported as flushed could still be lost.</summary>
    public bool HasUnflushedSlices => _lyingFiles?.Count(NowMs()) > 0;

    /// <summary>Whether the donation's volume is available.</summary>
    public bool Mounted { get; set; } = true;

    /// <summary>Whether the volume is out of space, regardless of the quota.</summary>
    public bool IsFull { get; set; }

    /// <summary>Valid bytes of incomplete slices, left by interrupted fetches.</summary>
    public SortedDictionary<(Hash256 Model, int Slice), long> PartialBytes { get; } = [];

    /// <summary>Slices recorded as verified but missing.</summary>
    public SortedSet<(Hash256 Model, int Slice)> Vanished { get; } = [];

    /// <summary>Complete slices that the database does not know.</summary>
    public SortedSet<(Hash256 Model, int Slice)> Unknown { get; } = [];

    /// <summary>Slices that must be re-verified before they are advertised again.</summary>
    public SortedSet<(Hash256 Model, int Slice)> Suspect { get; } = [];

    /// <summary>Whether the database was lost, and with it the mapping of models to folders.</summary>
    public bool HasNewStore { get; private set; }

    /// <summary>Whether a slice can be served: it is present and verified, or in the trash.</summary>
    public bool CanServe((Hash256 Model, int Slice) key) => IsAvailable(key) && (Trash.Contains(key) ||
        (Intact.Contains(key) && !Suspect.Contains(key) && !Unknown.Contains(key)));

    /// <summary>Whether a slice's volume is available. In-place files are not on the donation's volume.</summary>
    public bool IsAvailable((Hash256 Model, int Slice) key) => Mounted || (Intact.Contains(key) && Intact[key] == 0);

    /// <summary>Slices recorded as verified and not suspect, whether or not they are present.</summary>
    public IEnumerable<(Hash256 Model, int Slice)> Recorded =>
        Intact.Keys.Concat(Vanished).Where(key => !Unknown.Contains(key) && !Suspect.Contains(key)).Order();

    /// <summary>Records a verified, flushed slice. It may be advertised only after this.</summary>
    public void CommitSlice((Hash256 Model, int Slice) key, long bytes, long unixMs, SplitMix64 random)
    {
        Intact.Add(key, bytes);
        MarkVerified(key, unixMs);
        _lyingFiles?.Add(NowMs(), () =>
        {
            if (!Intact.Remove(key)) return;
            PartialBytes[key] = random.NextBelow(bytes);
            if (!Unknown.Remove(key)) Vanished.Add(key);
        });
        _lyingStore?.Add(NowMs(), () =>
        {
            if (!Vanished.Remove(key) && Intact.Contains(key)) Unknown.Add(key);
        });
    }

    /// <summary>Records a slice as verified.</summary>
    public void MarkVerified((Hash256 Model, int Slice) key, long unixMs)
    {
        _verifiedMs[key] = unixMs;
        Unknown.Remove(key);
        Suspect.Remove(key);
    }

    /// <summary>Clears the record of a slice that failed verification.</summary>
    public void MarkDamaged((Hash256 Model, int Slice) key)
    {
        Suspect.Remove(key);
        Vanished.Remove(key);
    }

    public void LosePower(SplitMix64 random)
    {
        _lostPower = true;
        _lyingFiles?.LoseAny(NowMs(), random);
        _lyingStore?.LoseTail(NowMs(), random);
    }

    /// <summary>Simulates a deleted or corrupt database: all metadata is lost, but no slice data.</summary>
    public void LoseStore()
    {
        Array.Clear(_records);
        SurplusTimers.Clear();
        (LastSeq, _savedPeers, HasNewStore) = (0, new SavedPeerState(), true);
        _reached.Clear();
        Audits.Clear();
        Holders.Clear();
        _firstSeenMs.Clear();
        _verifiedMs.Clear();
        Suspect.Clear();
        Vanished.Clear();
        foreach (var key in Trash.Keys.ToList())
        {
            Trash.Remove(key, out var bytes);
            Intact.Add(key, bytes);
        }
        Unknown.UnionWith(Intact.Keys);
    }

    /// <summary>
    /// Simulates opening the database. After power loss, recently verified slices become suspect. In-place files are
    /// exempt, because the daemon did not write them.
    /// </summary>
    public void Open()
    {
        if (!_lostPower) return;
        _lostPower = false;
        var recorded = Recorded.Where(_verifiedMs.ContainsKey).ToList();
        var last = recorded.Select(key => _verifiedMs[key]).DefaultIfEmpty().Max();
        foreach (var key in recorded)
            if (_verifiedMs[key] >= last - SuspectWindowMs && (!Intact.Contains(key) || Intact[key] > 0))
                Suspect.Add(key);
    }

    private void OnRecordChanging(RecordKey key, Record? before)
    {
        if (_lyingStore is not null) CacheRecordWrite(key, before);
    }

    private void CacheRecordWrite(RecordKey key, Record? before) =>
        _lyingStore!.Add(NowMs(), () => registers.GetSlot(ref _records, key) = before);

    private void OnSeqChanging(ulong before)
    {
        if (_lyingStore is not null) CacheSeqWrite(before);
    }

    private void CacheSeqWrite(ulong before) => _lyingStore!.Add(NowMs(), () => LastSeq = before);
}
