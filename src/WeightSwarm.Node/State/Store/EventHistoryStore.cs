using Google.Protobuf;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.V1;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Stores the events that <c>history</c> lists. Changes stay in memory until <see cref="Save"/> succeeds. They use the
/// <c>meta</c> table, so that the previous release can still open the database. Thread-safe.
/// </summary>
public sealed class EventHistoryStore(Database database, TimeProvider time)
{
    /// <summary>
    /// An event displaces only older ones of its own group: the same kind, and the same source (this node's disks,
    /// strangers, or the rest of the network). One model or member can fill only a small part of a group.
    /// </summary>
    internal const int MaxPerGroup = 2_000, MaxPerSubject = 10;

    private const int MaxUnsaved = 10 * MaxPerGroup;
    private const ulong MergeMs = 6 * ReplicaCountHistoryStore.HourMs;

    private readonly Lock _lock = new();
    private readonly OrderedDictionary<(string Prefix, string Reason), HistoryEvent> _unsaved = [];
    private ImmutableDictionary<string, HistoryState>? _states, _savedStates;

    /// <summary>The facts that the events so far describe, by id. Callers must not modify the values.</summary>
    public ImmutableDictionary<string, HistoryState> States
    {
        get
        {
            lock (_lock)
                return _states ??= _savedStates = database
                    .Read(s => Read(s, MetaKey.EventStates.Name, HistoryState.Parser))
                    .ToImmutableDictionary(row => row.Key[MetaKey.EventStates.Name.Length..], row => row.Value);
        }
    }

    internal static HistoryEvent CreateEvent(CatalogueEntry entry) => new()
    {
        Model = entry.Model,
        Revision = entry.Revision,
        Selection = entry.Selection,
        InfoHashV2 = entry.ModelId.ToString(),
    };

    /// <summary>Adds events and replaces <see cref="States"/>. Both are saved together, so no event repeats.</summary>
    internal void Add(IEnumerable<HistoryEvent> events, ImmutableDictionary<string, HistoryState> states)
    {
        lock (_lock)
        {
            _states = states;
            foreach (var item in events) Enqueue(item);
        }
    }

    /// <summary>Adds a change to slices on this node's disks. Those at most six hours apart become one event.</summary>
    internal void AddLocal(CatalogueEntry entry, IEnumerable<int> slices, string kind, string text) =>
        AddLocal(entry, slices.Sum(entry.GetSliceBytes), kind, text);

    /// <summary>Adds a change to this many bytes of a model on this node's disks; nothing for 0.</summary>
    internal void AddLocal(CatalogueEntry entry, long bytes, string kind, string text)
    {
        var item = CreateEvent(entry);
        (item.Kind, item.Text, item.Bytes) = (kind, text, (ulong)bytes);
        item.AtMs = (ulong)time.GetUtcNow().ToUnixTimeMilliseconds();
        if (item.Bytes == 0) return;
        lock (_lock) Enqueue(item);
    }

    /// <summary>Returns all events, including unsaved ones, oldest first.</summary>
    public List<HistoryEvent> List()
    {
        lock (_lock)
            return [.. database.Read(session => Read(session, MetaKey.Events.Name, HistoryEvent.Parser))
                .Select(row => row.Value).Concat(_unsaved.Values).OrderBy(item => item.AtMs)];
    }

    /// <summary>Writes the changes, if any, in one transaction.</summary>
    /// <exception cref="NodeStoreException">The write failed. The next call tries again.</exception>
    internal void Save()
    {
        lock (_lock)
        {
            if (_unsaved.Count == 0 && _states == _savedStates) return;
            var (states, saved) = (States, _savedStates!);
            database.Write(session =>
            {
                foreach (var (key, item) in _unsaved.OrderBy(pair => pair.Value.AtMs))
                    Insert(session, key.Prefix, item);
                foreach (var group in _unsaved.Values.Select(GetGroup).Distinct()) Trim(session, group, MaxPerGroup);
                foreach (var id in saved.Keys.Except(states.Keys)) session.SetMeta(MetaKey.EventStates.For(id), null);
                foreach (var (id, state) in states.Where(pair => !saved.Contains(pair)))
                    session.SetMeta(MetaKey.EventStates.For(id), state.ToByteArray());
            });
            _unsaved.Clear();
            _savedStates = states;
        }
    }

    private static string GetGroup(HistoryEvent item) =>
        $"{MetaKey.Events}{item.Kind}:{(item.Bytes > 0 ? "local" : item.Stranger ? "stranger" : "network")}:";

    private void Enqueue(HistoryEvent item)
    {
        var prefix = $"{GetGroup(item)}{item.InfoHashV2}{item.NodeId}:";
        // Local changes with different reasons stay apart.
        var key = (prefix, item.Bytes > 0 ? item.Text : "");
        if (_unsaved.TryGetValue(key, out var earlier)) item.Bytes += earlier.Bytes;
        if (earlier is not null || _unsaved.Count < MaxUnsaved) _unsaved[key] = item;
    }

    private static void Insert(SqlSession session, string prefix, HistoryEvent item)
    {
        var key = $"{prefix}{item.AtMs}";
        if (item.Bytes > 0 && Read(session, prefix, HistoryEvent.Parser) is [.., var (lastKey, last)]
            && last.Text == item.Text && last.AtMs <= item.AtMs && item.AtMs <= last.AtMs + MergeMs)
            (key, item) = (lastKey, new HistoryEvent(item) { Bytes = last.Bytes + item.Bytes });
        var row = MetaKey.Events.For(key[MetaKey.Events.Name.Length..]);
        // A merged event needs a new row id, which makes it the newest.
        session.SetMeta(row, null);
        session.SetMeta(row, item.ToByteArray());
        Trim(session, prefix, MaxPerSubject);
    }

    // Row ids give the order of writing, which a wrong clock cannot disturb.
    private static void Trim(SqlSession session, string prefix, int kept) => session.Execute(
        "DELETE FROM meta WHERE rowid IN (SELECT rowid FROM meta WHERE key > $prefix AND key < $prefix || '~' "
        + "ORDER BY rowid DESC LIMIT -1 OFFSET $kept)", ("$prefix", prefix), ("$kept", kept));

    private static List<(string Key, T Value)> Read<T>(SqlSession session, string prefix, MessageParser<T> parser)
        where T : IMessage<T>
    {
        List<(string, T)> rows = [];
        session.Visit("SELECT key, value FROM meta WHERE key > $prefix AND key < $prefix || '~' ORDER BY rowid", row =>
        {
            try
            {
                rows.Add((row.GetString(0), parser.ParseFrom(row.ReadBytes(1))));
            }
            catch (InvalidProtocolBufferException)
            {
                // SQLite does not detect damage inside a value, and one bad row must not stop the daemon.
            }
        }, ("$prefix", prefix));
        return rows;
    }
}
