using System.Collections.Immutable;

namespace WeightSwarm.Node.State.Store;

/// <summary>Something wrong that a receiver was told of.</summary>
/// <param name="Name">The kind of the trouble.</param>
/// <param name="About">The folder, model or node that has it; empty for this node.</param>
/// <param name="Text">In words, for the day on which it is over.</param>
/// <param name="ToldMs">Unix milliseconds of the last message that named it.</param>
/// <param name="Times">How many times it came back, and was told of, the first one included.</param>
/// <param name="OverMs">Unix milliseconds of the message that it was over; 0: it is not.</param>
internal sealed record ToldTrouble(string Name, string About, string Text, long ToldMs, int Times, long OverMs);

/// <summary>All that a receiver was told.</summary>
/// <param name="SentMs">Unix milliseconds of the last message that was delivered; 0: none was.</param>
/// <param name="GapMs">How long the next one waits after it.</param>
/// <param name="Troubles">What it was told of, and is over for a few days at most.</param>
internal sealed record Told(long SentMs, long GapMs, ImmutableArray<ToldTrouble> Troubles)
{
    /// <summary>Nothing yet.</summary>
    public static Told Nothing { get; } = new(0, 0, []);
}

/// <summary>Keeps whom the owner wants to be told, and what they were told. May be called from any thread.</summary>
internal sealed class NoticeStore
{
    // What is known of a receiver, by its address.
    private static readonly string[] _tables = ["receiver", "notice", "told_trouble"];

    private readonly Database _database;

    internal NoticeStore(Database database) => _database = database;

    /// <summary>Those that a command added, in the order of their addresses.</summary>
    public IReadOnlyList<Receiver> Receivers() => _database.Read(session => session.Query(
        "SELECT address, is_for_life FROM receiver ORDER BY address",
        row => new Receiver(row.GetString(0), row.GetInt64(1) != 0)));

    /// <summary>Adds one, or changes the one of that address.</summary>
    public void Add(Receiver receiver) => _database.Write(
        "INSERT INTO receiver (address, is_for_life) VALUES ($address, $life) " +
        "ON CONFLICT DO UPDATE SET is_for_life = excluded.is_for_life",
        ("$address", receiver.Address), ("$life", receiver.IsForLife ? 1 : 0));

    /// <summary>Removes one, and forgets what it was told.</summary>
    public void Remove(string address) => _database.Write(session =>
    {
        foreach (var table in _tables)
            session.Execute($"DELETE FROM {table} WHERE address = $address", ("$address", address));
        return true;
    });

    /// <summary>What a receiver was told.</summary>
    public Told ToldTo(string address) => _database.Read(session =>
    {
        var troubles = session.Query(
            "SELECT name, about, text, told_ms, times, over_ms FROM told_trouble WHERE address = $address",
            row => new ToldTrouble(
                row.GetString(0), row.GetString(1), row.GetString(2), row.GetInt64(3), row.GetInt32(4),
                row.GetInt64(5)),
            ("$address", address));
        return session.Query(
            "SELECT sent_ms, gap_ms FROM notice WHERE address = $address",
            row => new Told(row.GetInt64(0), row.GetInt64(1), [.. troubles]), ("$address", address))
            .FirstOrDefault(Told.Nothing);
    });

    /// <summary>Replaces what a receiver was told, durably.</summary>
    public void Save(string address, Told told) => _database.Write(session =>
    {
        session.Execute(
            "INSERT OR REPLACE INTO notice (address, sent_ms, gap_ms) VALUES ($address, $sent, $gap)",
            ("$address", address), ("$sent", told.SentMs), ("$gap", told.GapMs));
        session.Execute("DELETE FROM told_trouble WHERE address = $address", ("$address", address));
        session.ExecuteEach(
            "INSERT INTO told_trouble (address, name, about, text, told_ms, times, over_ms) " +
            "VALUES ($address, $name, $about, $text, $told, $times, $over)",
            told.Troubles, trouble =>
            [
                ("$address", address), ("$name", trouble.Name), ("$about", trouble.About), ("$text", trouble.Text),
                ("$told", trouble.ToldMs), ("$times", trouble.Times), ("$over", trouble.OverMs),
            ]);
        return true;
    });
}
