using System.Runtime.InteropServices;
using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Node.State.Store;

/// <summary>Keeps this machine's <see cref="AbsenceHistory"/> across restarts. Thread-safe.</summary>
internal sealed class AbsenceHistoryStore
{
    private const long SaveIntervalMs = 600_000;

    private readonly Lock _lock = new();
    private readonly Database _database;
    private AbsenceHistory _history;
    private long _savedMs;

    public AbsenceHistoryStore(Database database)
    {
        _database = database;
        // Absences are stored as pairs of 64-bit integers: the end and the length.
        _history = database.Read(session => new AbsenceHistory(session.GetMeta(MetaKey.Alive) ?? 0,
            [.. MemoryMarshal.Cast<byte, (long, long)>(session.GetMetaBytes(MetaKey.Absences) ?? [])]));
    }

    /// <inheritdoc cref="AbsenceHistory.UsualMs"/>
    public long UsualMs => Volatile.Read(ref _history).UsualMs;

    /// <inheritdoc cref="AbsenceHistory.AliveMs"/>
    public long AliveMs => Volatile.Read(ref _history).AliveMs;

    /// <summary>
    /// Records that the node serves at this Unix time. Call about once a minute. The history is saved every ten
    /// minutes, or now if <paramref name="mustSave"/>.
    /// </summary>
    /// <exception cref="NodeStoreException">The history cannot be saved. It is still updated in memory.</exception>
    public void Observe(long unixMs, bool mustSave = false)
    {
        lock (_lock)
        {
            _history = _history.Observe(unixMs);
            if (!mustSave && Math.Abs(unixMs - _savedMs) < SaveIntervalMs) return;
            _savedMs = unixMs;
            var absences = _history.Absences.IsEmpty ? null
                : MemoryMarshal.AsBytes(_history.Absences.AsSpan()).ToArray();
            _database.Write(
                session => session.SetMeta(MetaKey.Alive, unixMs) + session.SetMeta(MetaKey.Absences, absences));
        }
    }
}
