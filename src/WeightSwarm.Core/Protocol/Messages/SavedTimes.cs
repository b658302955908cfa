namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>A time, and when it may be forgotten, in Unix milliseconds. The name has no white space.</summary>
public sealed record SavedTime(string Name, long AtMs, long KeepUntilMs);

/// <summary>The few timers that a restart must not reset. Every change writes all of them to the database.</summary>
internal sealed class SavedTimes(CoreOutbox outbox, IEnumerable<SavedTime> saved)
{
    private readonly List<SavedTime> _times = [.. saved];

    public int Count(long unixMs) => _times.Count(time => time.KeepUntilMs > unixMs);

    public SavedTime? Find(string name, long unixMs) =>
        _times.Find(time => time.Name == name && time.KeepUntilMs > unixMs);

    public void Save(SavedTime time, long unixMs)
    {
        _times.RemoveAll(old => old.Name == time.Name || old.KeepUntilMs <= unixMs);
        _times.Add(time);
        outbox.Add(new CoreOutput.SaveTimesRequest([.. _times]));
    }
}
