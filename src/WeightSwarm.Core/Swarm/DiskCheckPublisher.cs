using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Publishes the models that this node has yet to verify on its disks, so that other nodes do not call them lost.
/// Additions go out immediately. Removals are batched, because a verified model's holding already overrides the list.
/// </summary>
internal sealed class DiskCheckPublisher(SwarmComponents parts)
{
    private const int GapsPerPage = 4;

    private ImmutableSortedDictionary<Hash256, SliceSet?> _models = ImmutableSortedDictionary<Hash256, SliceSet?>.Empty;
    private TokenBucket _sent;
    private long _comparedMs = long.MinValue;
    private long? _publishedMs;

    /// <summary>The monotonic time at which <see cref="Update"/> is due.</summary>
    public long NextDueMs { get; private set; } = long.MaxValue;

    public void SetModels(ImmutableSortedDictionary<Hash256, SliceSet?> models)
    {
        _models = models;
        Invalidate();
    }

    /// <summary>Notices a list from an earlier run, and entries that arrive after their data was found.</summary>
    public void OnRecord(Record record)
    {
        var isOwnList = record.Kind == RecordKind.DiskCheck && record.Author == parts.Self;
        var mayNameFoundData = record.Kind == RecordKind.Entry && !_models.IsEmpty;
        if (isOwnList || mayNameFoundData) Invalidate();
    }

    public void Update(Instant now)
    {
        if (now.MonotonicMs < NextDueMs) return;
        var (timings, nowMs) = (parts.Records.Timings, now.MonotonicMs);
        _comparedMs = nowMs;
        _publishedMs ??= nowMs;
        // A disk may also have another network's models, which this one must not learn of.
        uint[] wanted =
        [
            .. _models.Keys.Where(model => parts.Views.GetEntries(model).Count > 0).Select(DiskCheckCodec.Shorten)
                .Take(DiskCheckCodec.MaxPages * DiskCheckCodec.MaxListed),
        ];
        var old = Enumerable.Range(0, DiskCheckCodec.MaxPages)
            .Select(page => parts.Publisher.Find(RecordKind.DiskCheck, [(byte)page])).OfType<Record>()
            .Where(record => !record.Body.IsEmpty).ToList();
        NextDueMs = wanted.Length + old.Count == 0 ? long.MaxValue : nowMs + timings.HoldingGapMs;
        if (!IsDue(wanted, old, now)) return;

        var pages = wanted.Chunk(DiskCheckCodec.MaxListed).ToList();
        var count = Math.Max(pages.Count, old.Count == 0 ? 0 : old[^1].Subject[0] + 1);
        // Half of what peers accept of this kind.
        if (!_sent.TryTake(new(DiskCheckCodec.MaxPages, 500_000 / timings.HoldingGapMs), count, nowMs)) return;
        _publishedMs = nowMs;
        for (var page = 0; page < count; page++)
            parts.Publisher.Publish(
                RecordKind.DiskCheck, [(byte)page], DiskCheckCodec.Write(pages.ElementAtOrDefault(page) ?? []),
                timings.LeaseRenewMs);
    }

    private bool IsDue(uint[] wanted, List<Record> old, Instant now)
    {
        var timings = parts.Records.Timings;
        var listed = old.SelectMany(record => DiskCheckCodec.Read(record)).ToList();
        var mayShrink = now.MonotonicMs - _publishedMs >= GapsPerPage * old.Count * timings.HoldingGapMs;
        var shrinks = mayShrink && wanted.Length < listed.Count;
        var needsRenewal = old.Exists(record => now.UnixMs - record.IssuedMs >= timings.LeaseRenewMs / 4);
        return wanted.Except(listed).Any() || shrinks || needsRenewal;
    }

    // Comparing thousands of models after each one that is read would take quadratic time.
    private void Invalidate() =>
        NextDueMs = Math.Min(NextDueMs, _comparedMs + parts.Records.Timings.TickMs * (1 + _models.Count / 1_000));
}
