using System.Runtime.InteropServices;

namespace WeightSwarm.Node.State.Store;

/// <summary>The bytes sent and received in one hour, which is counted from the Unix epoch. A stored format.</summary>
public readonly record struct HourlyTraffic(long Hour, long Up, long Down);

/// <summary>Stores the traffic of each hour in which the daemon ran, in a ring of 32 days. Thread-safe.</summary>
public sealed class TrafficHistoryStore(Database database, TimeProvider time)
{
    private const int Hours = 32 * 24;

    private readonly Lock _lock = new();
    private readonly HourlyTraffic[] _ring = [.. MemoryMarshal.Cast<byte, HourlyTraffic>(
        database.Read(session => session.GetMetaBytes(MetaKey.TrafficHours)) ?? []).ToArray()
        .Concat(new HourlyTraffic[Hours]).Take(Hours)];
    private byte[] _saved = [];

    /// <summary>Counts bytes in memory. Adding none still shows that the daemon ran in this hour.</summary>
    internal void Add(long up, long down)
    {
        var hour = time.GetUtcNow().ToUnixTimeMilliseconds() / ReplicaCountHistoryStore.HourMs;
        lock (_lock)
        {
            var before = Find(hour) ?? default;
            _ring[hour % Hours] = new HourlyTraffic(hour, before.Up + up, before.Down + down);
        }
    }

    /// <summary>Returns an hour's traffic; null if the daemon did not run then.</summary>
    public HourlyTraffic? Find(long hour)
    {
        lock (_lock) return hour >= 0 && _ring[hour % Hours] is var found && found.Hour == hour ? found : null;
    }

    /// <summary>Writes the counts if they have changed. Calls must not overlap.</summary>
    internal void Save()
    {
        byte[] bytes;
        lock (_lock) bytes = MemoryMarshal.AsBytes(_ring.AsSpan()).ToArray();
        if (!bytes.SequenceEqual(_saved)) database.SetMeta(MetaKey.TrafficHours, bytes);
        _saved = bytes;
    }
}
