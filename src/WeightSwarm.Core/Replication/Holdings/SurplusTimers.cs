using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Records since when each local replica has been surplus. The wait is longer than many machines run, so the times are
/// Unix milliseconds and are saved whenever they change.
/// </summary>
internal sealed class SurplusTimers(
    CoreOutbox outbox, IEnumerable<KeyValuePair<Hash256, ImmutableSortedDictionary<int, long>>> saved)
{
    private static readonly ImmutableSortedDictionary<int, long> _none = ImmutableSortedDictionary<int, long>.Empty;

    private ImmutableSortedDictionary<Hash256, ImmutableSortedDictionary<int, long>> _sinceMs =
        saved.ToImmutableSortedDictionary();

    public bool IsEmpty => _sinceMs.IsEmpty;

    /// <summary>Returns the start time of a running timer.</summary>
    public long GetSinceMs(Hash256 model, int slice) => _sinceMs[model][slice];

    /// <summary>Starts or continues the timers of these slices, and stops all others.</summary>
    public void Update(IEnumerable<(Hash256 Model, int Slice)> surplus, long unixMs)
    {
        var before = _sinceMs;
        // A time in the future is from a clock that has since been set back.
        _sinceMs = surplus.GroupBy(key => key.Model).ToImmutableSortedDictionary(
            model => model.Key,
            model => model.ToImmutableSortedDictionary(key => key.Slice, key =>
                Math.Min(unixMs, before.GetValueOrDefault(key.Model, _none).GetValueOrDefault(key.Slice, unixMs))));
        foreach (var model in before.Keys.Union(_sinceMs.Keys))
            if (_sinceMs.GetValueOrDefault(model, _none) is var times
                && !times.SequenceEqual(before.GetValueOrDefault(model, _none)))
                outbox.Add(new CoreOutput.SaveSurplusTimersRequest(model, times));
    }
}
