using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// What survives the end of a node's process: its sequence, its kept records and its slices; and what becomes of them
/// when the power or the store is lost. What the store says and the bytes that are there may differ: a slice may be
/// called verified and be gone, or be there and known to nobody.
/// </summary>
internal sealed class SimDisk(Registers registers, long quotaBytes) : ISequence
{
    private const int MaxReached = 64;

    /// <summary>As the daemon's store has it: what was verified so long before the last one is in doubt.</summary>
    private const long DoubtMs = 10 * 60_000;

    private readonly Dictionary<NodeId, long> _met = [];
    private Record?[] _records = [];
    private SavedPeerState _earlier = new();
    private readonly List<Anchor> _reached = [];
    private readonly SortedDictionary<(Hash256 Model, int Slice), long> _verifiedMs = [];
    private LyingCache? _lyingFiles, _lyingStore;
    private bool _lostPower;

    /// <summary>The disk of a node that is alone.</summary>
    public SimDisk(long quotaBytes)
        : this(new Registers(), quotaBytes)
    {
    }

    /// <summary>What the next run is told of the others.</summary>
    public SavedPeerState Earlier => _earlier with
    {
        Known = [.. _met.Select(m => (m.Key, m.Value))],
        Reached = [.. _reached.AsEnumerable().Reverse()],
    };

    public void Keep(IReadOnlyList<Anchor> anchors) => _earlier = _earlier with { Anchors = [.. anchors] };

    /// <summary>Keeps the last 64, the latest at the end.</summary>
    public void Reached(Anchor peer)
    {
        if (_reached.FindIndex(r => r.Node == peer.Node) is >= 0 and var known) _reached.RemoveAt(known);
        else if (_reached.Count == MaxReached) _reached.RemoveAt(0);
        _reached.Add(peer);
    }

    public void Meet(NodeId node, long unixMs) => _met.TryAdd(node, unixMs);

    /// <summary>What audits found.</summary>
    public SortedDictionary<CopyKey, CopyAudits> Audits { get; } = [];

    public void Keep(CoreOutput.SaveAudits kept)
    {
        if (kept.Audits is { } audits) Audits[kept.Copy] = audits;
        else Audits.Remove(kept.Copy);
    }

    /// <summary>The largest number given out or jumped over.</summary>
    public ulong LastSeq { get; set; }

    /// <summary>Kept records, ordered by register.</summary>
    public IEnumerable<Record> Records => _records.OfType<Record>().OrderBy(r => r.Key);

    /// <summary>
    /// Slices of which every byte is good, with the bytes that each takes of the donation (0: in place).
    /// </summary>
    public SliceStore Intact { get; } = new();

    /// <summary>Slices that were given up and are not deleted yet, with the bytes that each takes.</summary>
    public SliceStore Trash { get; } = new();

    /// <summary>Bytes donated.</summary>
    public long QuotaBytes { get; set; } = quotaBytes;

    /// <summary>Bytes of the donation that finished slices, parts of others and the trash take.</summary>
    public long UsedBytes => Intact.Bytes + Trash.Bytes + Parts.Values.Sum();

    /// <summary>What may lie in it: the quota, or after its owner made that smaller, what lay in it then.</summary>
    public long MaxBytes { get; set; }

    public bool Has(Hash256 model, int slice) => Intact.Contains((model, slice));

    public ulong Next(long unixMs)
    {
        Given(LastSeq);
        return LastSeq = Math.Max(LastSeq + 1, (ulong)unixMs);
    }

    public void JumpAbove(ulong seq)
    {
        Given(LastSeq);
        LastSeq = Math.Max(LastSeq, seq);
    }

    ulong ISequence.Last => LastSeq;

    public void RewindTo(ulong seq)
    {
        Given(LastSeq);
        LastSeq = seq;
    }

    public void Keep(Record record)
    {
        ref var kept = ref registers.At(ref _records, record.Key);
        Kept(record.Key, kept);
        kept = record;
    }

    public void Forget(Record record)
    {
        ref var kept = ref registers.At(ref _records, record.Key);
        if (kept?.Id != record.Id) return;
        Kept(record.Key, kept);
        kept = null;
    }

    /// <summary>The kept record of a register, or null.</summary>
    public Record? Find(RecordKey key) => registers.At(ref _records, key);

    /// <summary>Other records and another sequence take the place of these, as when a backup is put back.</summary>
    public void PutBack(IReadOnlyCollection<Record> records, ulong lastSeq)
    {
        Array.Clear(_records);
        foreach (var record in records) Keep(record);
        LastSeq = lastSeq;
    }

    /// <summary>The time of the world, ms.</summary>
    public Func<long> NowMs { get; init; } = () => 0;

    /// <summary>From now on it says that it has flushed what it has not.</summary>
    public void Lie() => (_lyingFiles, _lyingStore) = (new LyingCache(), new LyingCache());

    public bool Lies => _lyingFiles is not null;

    /// <summary>It has said of some slice that it is written, and may lose it yet.</summary>
    public bool HidesSlices => _lyingFiles?.Count(NowMs()) > 0;

    /// <summary>The volume of the donation is there.</summary>
    public bool Mounted { get; set; } = true;

    /// <summary>The volume has no space left, whatever the quota says.</summary>
    public bool IsFull { get; set; }

    /// <summary>Right bytes of slices that are not whole, left by fetches that were cut short.</summary>
    public SortedDictionary<(Hash256 Model, int Slice), long> Parts { get; } = [];

    /// <summary>Called verified by the store, and gone.</summary>
    public SortedSet<(Hash256 Model, int Slice)> Vanished { get; } = [];

    /// <summary>Whole, and unknown to the store.</summary>
    public SortedSet<(Hash256 Model, int Slice)> Unknown { get; } = [];

    /// <summary>By the store's own word to be read before they are advertised again.</summary>
    public SortedSet<(Hash256 Model, int Slice)> Doubted { get; } = [];

    /// <summary>The store was lost: it does not know which models lie in which folders.</summary>
    public bool HasNewStore { get; private set; }

    /// <summary>A slice may be served: its bytes are there and vouched for, be it in the trash.</summary>
    public bool Serves((Hash256 Model, int Slice) key) => Reaches(key) && (Trash.Contains(key) ||
        Intact.Contains(key) && !Doubted.Contains(key) && !Unknown.Contains(key));

    /// <summary>Not on a volume that is away; files in place are on another one.</summary>
    public bool Reaches((Hash256 Model, int Slice) key) => Mounted || Intact.Contains(key) && Intact[key] == 0;

    /// <summary>What the store calls verified and not in doubt, whether or not it is there.</summary>
    public IEnumerable<(Hash256 Model, int Slice)> Recorded =>
        Intact.Keys.Concat(Vanished).Where(key => !Unknown.Contains(key) && !Doubted.Contains(key)).Order();

    /// <summary>Every piece is right and flushed; the store records it, and only then may anybody be told.</summary>
    public void Secure((Hash256 Model, int Slice) key, long bytes, long unixMs, SplitMix64 random)
    {
        Intact.Add(key, bytes);
        Verified(key, unixMs);
        _lyingFiles?.Said(NowMs(), () =>
        {
            if (!Intact.Remove(key)) return;
            Parts[key] = random.NextBelow(bytes);
            if (!Unknown.Remove(key)) Vanished.Add(key);
        });
        _lyingStore?.Said(NowMs(), () =>
        {
            if (!Vanished.Remove(key) && Intact.Contains(key)) Unknown.Add(key);
        });
    }

    /// <summary>The store says so, from now on.</summary>
    public void Verified((Hash256 Model, int Slice) key, long unixMs)
    {
        _verifiedMs[key] = unixMs;
        Unknown.Remove(key);
        Doubted.Remove(key);
    }

    /// <summary>A slice was read and is not right; it is no longer called verified.</summary>
    public void NotRight((Hash256 Model, int Slice) key)
    {
        Doubted.Remove(key);
        Vanished.Remove(key);
    }

    public void LosePower(SplitMix64 random)
    {
        _lostPower = true;
        _lyingFiles?.LoseAny(NowMs(), random);
        _lyingStore?.LoseEnd(NowMs(), random);
    }

    /// <summary>The database is deleted, or damaged and put aside: all that it said is gone, and no byte is.</summary>
    public void LoseStore()
    {
        Array.Clear(_records);
        (LastSeq, _earlier, HasNewStore) = (0, new SavedPeerState(), true);
        _reached.Clear();
        Audits.Clear();
        _met.Clear();
        _verifiedMs.Clear();
        Doubted.Clear();
        Vanished.Clear();
        foreach (var key in Trash.Keys.ToList())
        {
            Trash.Remove(key, out var bytes);
            Intact.Add(key, bytes);
        }
        Unknown.UnionWith(Intact.Keys);
    }

    /// <summary>
    /// What the daemon's store does when it is opened: after the power has failed, what was verified shortly before is
    /// withdrawn and to be read. Files in place are not this program's.
    /// </summary>
    public void Open()
    {
        if (!_lostPower) return;
        _lostPower = false;
        var recorded = Recorded.Where(_verifiedMs.ContainsKey).ToList();
        var last = recorded.Select(key => _verifiedMs[key]).DefaultIfEmpty().Max();
        foreach (var key in recorded)
            if (_verifiedMs[key] >= last - DoubtMs && (!Intact.Contains(key) || Intact[key] > 0))
                Doubted.Add(key);
    }

    private void Kept(RecordKey key, Record? before)
    {
        if (_lyingStore is not null) KeptByALiar(key, before);
    }

    private void KeptByALiar(RecordKey key, Record? before) =>
        _lyingStore!.Said(NowMs(), () => registers.At(ref _records, key) = before);

    private void Given(ulong before)
    {
        if (_lyingStore is not null) GivenByALiar(before);
    }

    private void GivenByALiar(ulong before) => _lyingStore!.Said(NowMs(), () => LastSeq = before);
}
