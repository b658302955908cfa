using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

/// <summary>A simulated disk on virtual time, scrubbed slice by slice according to the schedule.</summary>
internal sealed class VirtualVolume
{
    private const long StepMs = 60_000;

    private static readonly TimingProfile _timings = TimingProfile.Real;

    private readonly NodeId _node;
    private readonly SliceToScrub[] _items;
    private readonly long _bytesPerSecond;
    private Queue<SliceToScrub> _ready = [];
    private long _runMs;

    public VirtualVolume(
        NodeId node, long startMs, int slices, long sliceBytes, long bytesPerSecond, long filledWithinMs = 0)
    {
        (_node, NowMs, _bytesPerSecond) = (node, startMs, bytesPerSecond);
        var key = new LocalModelKey(Hash256.Compute("model"u8), "/d");
        _items = [.. Enumerable.Range(0, slices).Select(
            n => new SliceToScrub(key, n, sliceBytes, startMs + filledWithinMs * n / slices, null))];
    }

    public long NowMs { get; private set; }

    /// <summary>Whether the machine is switched on at a time.</summary>
    public Predicate<long> IsOn { get; set; } = _ => true;

    /// <summary>The times between two reads of a slice, and between its arrival and its first read.</summary>
    public List<long> Gaps { get; } = [];
    public List<long> FirstGaps { get; } = [];

    /// <summary>The periods of uninterrupted scrubbing, including the pauses between reads.</summary>
    public List<(long FromMs, long UntilMs)> Runs { get; } = [];
    public double MaxDuty { get; private set; }
    public long OldestMs => _items.Max(item => NowMs - item.LastMs);

    public void GoOffline(long ms) => NowMs += ms;

    public void Run(long ms)
    {
        for (var end = NowMs + ms; NowMs < end;)
        {
            var isOn = IsOn(NowMs);
            if (isOn) ListIfNewRun();
            if (isOn && _ready.TryDequeue(out var item)) Read(item);
            else NowMs += StepMs - NowMs % StepMs;
        }
    }

    private void ListIfNewRun()
    {
        var runMs = AuditTimeWindows.GetRoundStartMs(_node, NowMs, _timings);
        if (runMs == _runMs) return;
        _runMs = runMs;
        _ready = new Queue<SliceToScrub>(
            from item in _items
            where item.VerifiedMs <= NowMs
            let dueMs = ScrubSchedule.GetDueMsIfReady(item, _timings.ScrubMs, runMs, NowMs, suspect: false)
            where dueMs is not null
            orderby dueMs
            select item);
    }

    private void Read(SliceToScrub item)
    {
        (item.ReadMs is null ? FirstGaps : Gaps).Add(NowMs - item.LastMs);
        _items[item.Slice] = item with { ReadMs = NowMs };
        var busyMs = item.Bytes * 1000 / _bytesPerSecond;
        var totalMs = busyMs + ScrubSchedule.GetPauseMs(item.Bytes, busyMs, long.MaxValue);
        MaxDuty = Math.Max(MaxDuty, (double)busyMs / totalMs);
        if (Runs.Count > 0 && Runs[^1].UntilMs == NowMs) Runs[^1] = (Runs[^1].FromMs, NowMs + totalMs);
        else Runs.Add((NowMs, NowMs + totalMs));
        NowMs += totalMs;
    }
}
