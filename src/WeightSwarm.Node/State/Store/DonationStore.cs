namespace WeightSwarm.Node.State.Store;

/// <summary>Stores the folders whose disk space this node donates to the network. Thread-safe.</summary>
public sealed class DonationStore(Database database, LocalModelFolderStore models, TimeProvider time)
{
    /// <inheritdoc cref="StoreWritability.IsWritable"/>
    internal bool IsSaved => database.Fault is null;

    /// <summary>Lists all donated folders, oldest first.</summary>
    public IReadOnlyList<Donation> List() => database.Read(session => session.Query(
        "SELECT id, path, quota_bytes, reserve_bytes, created_ms, is_returning, since_ms, reason, deadline_ms " +
        "FROM donation LEFT JOIN donation_drain ON donation_drain.donation = donation.id " +
        "LEFT JOIN donation_deadline ON donation_deadline.donation = donation.id ORDER BY created_ms, path",
        row => new Donation(
            row.ReadGuid(0), row.GetString(1), row.GetInt64(2), row.GetInt64(3), row.GetInt64(4), row.GetBoolean(5),
            row.IsDBNull(6) ? null : new FailedDiskHandover(row.GetInt64(6), row.GetString(7)))
        {
            DeadlineMs = row.IsDBNull(8) ? null : row.GetInt64(8),
        }));

    /// <summary>
    /// Durably adds the donated folder, or replaces the one with the same id. If its path has changed, its models move
    /// with it and go to the front of the scrub queue, because the new folder may be an incomplete copy. A new
    /// deadline covers the models that are in the folder now.
    /// </summary>
    internal void Save(Donation donation) => database.Write(session =>
    {
        var id = ("$id", (object?)SqliteColumnCodec.ToBlob(donation.Id));
        if (session.QueryOne("SELECT path FROM donation WHERE id = $id", row => row.GetString(0), id) is { } old
            && old != donation.Path)
        {
            foreach (var key in ListModels(session, donation.Id))
                LocalModelFolderStore.Move(
                    session, key, Path.Join(donation.Path, Path.GetRelativePath(old, key.Folder)));
            session.SetMeta(ScrubStateStore.GetRereadKey(donation.Id), time.GetUtcNow().ToUnixTimeMilliseconds());
        }
        session.Execute(
            "INSERT INTO donation (id, path, quota_bytes, reserve_bytes, created_ms, is_returning) " +
            "VALUES ($id, $path, $quota, $reserve, $created, $returning) " +
            "ON CONFLICT (id) DO UPDATE SET path = excluded.path, quota_bytes = excluded.quota_bytes, " +
            "reserve_bytes = excluded.reserve_bytes, is_returning = excluded.is_returning",
            id, ("$path", donation.Path), ("$quota", donation.QuotaBytes), ("$reserve", donation.ReserveBytes),
            ("$created", donation.CreatedMs), ("$returning", donation.Returning));
        session.Execute("DELETE FROM donation_drain WHERE donation = $id", id);
        if (donation.Drain is { } drain)
            session.Execute(
                "INSERT INTO donation_drain (donation, since_ms, reason) VALUES ($id, $since, $reason)",
                id, ("$since", drain.SinceMs), ("$reason", drain.Reason));
        if (session.Scalar("SELECT deadline_ms FROM donation_deadline WHERE donation = $id", id) != donation.DeadlineMs)
            ModelFolderStateStore.SetInDonation(
                session, donation.Id, ModelFolderStateKey.DonationDeadline, isSet: donation.DeadlineMs is not null);
        if (donation.DeadlineMs is null) session.SetMeta(GetOrderedBytesKey(donation.Id), null);
        session.Execute("DELETE FROM donation_deadline WHERE donation = $id", id);
        if (donation.DeadlineMs is { } deadline)
            session.Execute(
                "INSERT INTO donation_deadline (donation, deadline_ms) VALUES ($id, $deadline)",
                id, ("$deadline", deadline));
    });

    /// <summary>
    /// Returns the bytes that were deleted from a folder without appearing as free space, and the volume's free bytes
    /// before that; 0 bytes if there are none.
    /// </summary>
    internal (long Bytes, long FreeBytes) GetUnfreed(Guid id) =>
        (database.GetMeta(MetaKey.UnfreedBytes.For(id)) ?? 0, database.GetMeta(MetaKey.UnfreedSinceFree.For(id)) ?? 0);

    internal void SaveUnfreed(Guid id, long bytes, long freeBytes) => database.Write(session =>
    {
        session.SetMeta(MetaKey.UnfreedBytes.For(id), bytes == 0 ? null : bytes);
        session.SetMeta(MetaKey.UnfreedSinceFree.For(id), bytes == 0 ? null : freeBytes);
    });

    /// <summary>
    /// Returns the range of generation numbers expected in a donated folder's marker file; 0 at first. A lower number
    /// reveals a folder restored from a snapshot. The bounds differ only while the file is being rewritten, or after
    /// that was interrupted.
    /// </summary>
    internal (long Min, long Max) GetGenerations(Guid id) => database.Read(session =>
    {
        var max = session.Scalar(
            "SELECT number FROM donation_generation WHERE donation = $id", ("$id", SqliteColumnCodec.ToBlob(id))) ?? 0;
        return (Math.Min(max, session.GetMeta(GetMinGenerationKey(id)) ?? max), max);
    });

    /// <summary>Durably saves the range of generation numbers expected in a donated folder's marker file.</summary>
    internal void SaveGenerations(Guid id, long min, long max) => database.Write(session =>
    {
        session.SetMeta(GetMinGenerationKey(id), min == max ? null : min);
        return session.Execute(
            "INSERT INTO donation_generation (donation, number) VALUES ($id, $number) " +
            "ON CONFLICT (donation) DO UPDATE SET number = excluded.number",
            ("$id", SqliteColumnCodec.ToBlob(id)), ("$number", max));
    });

    /// <summary>Returns the bytes that a smaller quota's deadline may still free; 0 or less if none.</summary>
    internal long GetOrderedBytes(Guid id) => database.GetMeta(GetOrderedBytesKey(id)) ?? 0;

    internal void SaveOrderedBytes(Guid id, long bytes) => database.SetMeta(GetOrderedBytesKey(id), bytes);

    /// <summary>Returns a folder's quota, in bytes, before the owner lowered it; 0 if the owner has not.</summary>
    public long GetPreviousQuota(Guid id) => database.GetMeta(MetaKey.PreviousQuota.For(id)) ?? 0;

    internal void SavePreviousQuota(Guid id, long? bytes) =>
        database.Write(session => session.SetMeta(MetaKey.PreviousQuota.For(id), bytes));

    internal bool HasModels(Guid id) => database.Read(session => ListModels(session, id).Count > 0);

    /// <summary>Deletes a donated folder's rows and those of its models, including pending deletions.</summary>
    internal void Delete(Guid id) => database.Write(session =>
    {
        foreach (var key in ListModels(session, id)) models.Remove(session, key);
        session.SetMeta(GetMinGenerationKey(id), null);
        session.SetMeta(GetOrderedBytesKey(id), null);
        session.SetMeta(MetaKey.PreviousQuota.For(id), null);
        session.SetMeta(ScrubStateStore.GetRereadKey(id), null);
        return session.Execute("DELETE FROM donation WHERE id = $id", ("$id", SqliteColumnCodec.ToBlob(id)));
    });

    internal static List<LocalModelKey> ListModels(SqlSession session, Guid id) => session.Query(
        "SELECT model, folder FROM local_model WHERE donation = $id",
        row => new LocalModelKey(row.ReadHash(0), row.GetString(1)), ("$id", SqliteColumnCodec.ToBlob(id)));

    private static MetaKey GetOrderedBytesKey(Guid id) => MetaKey.DeadlineBytes.For(id);

    private static MetaKey GetMinGenerationKey(Guid id) => MetaKey.MinGeneration.For(id);
}
