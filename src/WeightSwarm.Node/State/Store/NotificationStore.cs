namespace WeightSwarm.Node.State.Store;

/// <summary>A node problem about which a notification has been sent to a recipient.</summary>
/// <param name="Name">The problem's name.</param>
/// <param name="About">The affected folder, model or node; empty for this node.</param>
/// <param name="Text">The description, reused in the message that reports it resolved.</param>
/// <param name="NotifiedMs">The time of the last message that mentioned it, Unix milliseconds.</param>
/// <param name="Occurrences">Number of occurrences reported, including the first.</param>
/// <param name="ResolvedMs">The time it was reported resolved, Unix milliseconds; 0 if unresolved.</param>
public sealed record ProblemNotification(
    string Name, string About, string Text, long NotifiedMs, int Occurrences, long ResolvedMs);

/// <summary>The notification history of one recipient.</summary>
/// <param name="SentMs">The time of the last delivered message, Unix milliseconds; 0 if there was none.</param>
/// <param name="GapMs">Minimum delay before the next message.</param>
/// <param name="Diagnostics">The reported problems that are open or were resolved in the last few days.</param>
public sealed record NotificationHistory(long SentMs, long GapMs, ImmutableArray<ProblemNotification> Diagnostics)
{
    internal static NotificationHistory Empty { get; } = new(0, 0, []);
}

/// <summary>Stores notification recipients and their histories. Thread-safe.</summary>
public sealed class NotificationStore(Database database)
{
    // The tables keyed by a recipient's address.
    private static readonly string[] _tables = ["receiver", "notice", "told_trouble"];

    /// <summary>Lists the notification recipients that were added through the CLI, ordered by address.</summary>
    public IReadOnlyList<NotificationRecipient> ListRecipients() => database.Read(session => session.Query(
        "SELECT address, is_for_life FROM receiver ORDER BY address",
        row => new NotificationRecipient(row.GetString(0), row.GetInt64(1) != 0)));

    /// <summary>Adds a recipient, or updates the one with the same address.</summary>
    public void Add(NotificationRecipient receiver) => database.Write(
        "INSERT INTO receiver (address, is_for_life) VALUES ($address, $life) " +
        "ON CONFLICT DO UPDATE SET is_for_life = excluded.is_for_life",
        ("$address", receiver.Address), ("$life", receiver.IsHeartbeat ? 1 : 0));

    /// <summary>Removes a recipient and its history.</summary>
    public void Remove(string address) => database.Write(session =>
    {
        foreach (var table in _tables)
            session.Execute($"DELETE FROM {table} WHERE address = $address", ("$address", address));
        session.SetMeta(MetaKey.FailedTest.For(address), null);
    });

    /// <summary>Returns why a recipient's test failed; null if none did, or a message was delivered since.</summary>
    public string? FindTestFailure(string address) =>
        database.Read(session => session.GetMetaText(MetaKey.FailedTest.For(address)));

    /// <summary>Stores why a recipient's test failed, or null after a delivery. A failed write is ignored.</summary>
    public void SetTestFailure(string address, string? problem)
    {
        try
        {
            if (problem != FindTestFailure(address)) database.SetMeta(MetaKey.FailedTest.For(address), problem);
        }
        catch (NodeStoreException)
        {
            // Alerts and their tests must work while the state disk is full.
        }
    }

    /// <summary>Forgets that any recipient was notified of problems with this name.</summary>
    internal void ForgetProblem(string name) =>
        database.Write("DELETE FROM told_trouble WHERE name = $name", ("$name", name));

    /// <summary>Returns what has been sent to a recipient.</summary>
    public NotificationHistory GetHistory(string address) => database.Read(session =>
    {
        var diagnostics = session.Query(
            "SELECT name, about, text, told_ms, times, over_ms FROM told_trouble WHERE address = $address",
            row => new ProblemNotification(
                row.GetString(0), row.GetString(1), row.GetString(2), row.GetInt64(3), row.GetInt32(4),
                row.GetInt64(5)),
            ("$address", address));
        return session.Query(
            "SELECT sent_ms, gap_ms FROM notice WHERE address = $address",
            row => new NotificationHistory(row.GetInt64(0), row.GetInt64(1), [.. diagnostics]), ("$address", address))
            .FirstOrDefault(NotificationHistory.Empty);
    });

    internal void Save(string address, NotificationHistory history) => database.Write(session =>
    {
        session.Execute(
            "INSERT OR REPLACE INTO notice (address, sent_ms, gap_ms) VALUES ($address, $sent, $gap)",
            ("$address", address), ("$sent", history.SentMs), ("$gap", history.GapMs));
        session.Execute("DELETE FROM told_trouble WHERE address = $address", ("$address", address));
        session.ExecuteEach(
            "INSERT INTO told_trouble (address, name, about, text, told_ms, times, over_ms) " +
            "VALUES ($address, $name, $about, $text, $told, $times, $over)",
            history.Diagnostics, diagnostic =>
            [
                ("$address", address), ("$name", diagnostic.Name), ("$about", diagnostic.About),
                ("$text", diagnostic.Text), ("$told", diagnostic.NotifiedMs), ("$times", diagnostic.Occurrences),
                ("$over", diagnostic.ResolvedMs),
            ]);
    });
}
