using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Whether a donated folder is older or newer than the database's records of it.</summary>
internal enum FolderVersionComparison
{
    InStep,
    /// <summary>The disk was rolled back to a snapshot, or replaced with an older copy.</summary>
    OlderThanDatabase,
    /// <summary>The folder is ahead because the database was restored from a backup.</summary>
    NewerThanDatabase,
}

/// <summary>
/// Detects that a donated folder or the database was restored to an earlier state, using a generation counter kept in
/// both. It is incremented when the folder becomes available, after data is stored and before data is deleted. Used
/// only by <c>LocalReplicaEventLoop</c>.
/// </summary>
internal sealed class BackupRollbackDetector(DonationStore store, DonationLedger ledger)
{
    // Folders whose counter has been incremented since they became available or last changed, with their settings then.
    private readonly Dictionary<Guid, Donation> _upToDate = [];

    /// <summary>Compares the marker file's counter with the database's. The folder must be available.</summary>
    public FolderVersionComparison Compare(DonationStatus status)
    {
        var (min, max) = store.GetGenerations(status.Donation.Id);
        return status.Generation < min ? FolderVersionComparison.OlderThanDatabase
            : status.Generation > max ? FolderVersionComparison.NewerThanDatabase : FolderVersionComparison.InStep;
    }

    /// <summary>
    /// Accepts the generation counter in a donated folder's marker file as valid after a rollback. The caller must
    /// first mark all of the folder's data as unverified.
    /// </summary>
    public void Accept(DonationStatus status)
    {
        var id = status.Donation.Id;
        var max = status.IsWritable ? Math.Max(status.Generation, store.GetGenerations(id).Max) : status.Generation;
        store.SaveGenerations(id, status.Generation, max);
        MarkChanged(id);
    }

    /// <summary>Makes the next <see cref="Update"/> increment the folder's counter.</summary>
    public void MarkChanged(Guid donation) => _upToDate.Remove(donation);

    /// <summary>
    /// Increments a folder's generation counter if its contents or its quota have changed, or it has become writable,
    /// since the last increment. A failed write is retried on the next call.
    /// </summary>
    public void Update(DonationStatus status)
    {
        if (!status.IsWritable) MarkChanged(status.Donation.Id);
        else if (_upToDate.GetValueOrDefault(status.Donation.Id) != status.Donation
            && Compare(status) == FolderVersionComparison.InStep)
            Increment(status);
    }

    /// <summary>
    /// Increments a donated folder's generation counter before data is deleted from it. An older database backup, which
    /// still lists that data, is then detected as stale if it is restored.
    /// </summary>
    /// <exception cref="IOException">The folder is unavailable, read-only or out of step with the database, so nothing
    /// in it may be deleted.</exception>
    public void IncrementBeforeDeletion(Guid donation)
    {
        if (ledger.GetStatus(donation) is not { IsWritable: true } status
            || Compare(status) != FolderVersionComparison.InStep)
            throw new IOException("the donated folder is unavailable, read-only or waiting to be verified");
        // On a full volume the deletion has to come first.
        if (Increment(status) is { } error && Disk.Classify(error) != DiskError.Full)
            throw new IOException(error.Message, error);
    }

    /// <summary>
    /// Increments a donated folder's generation counter in its marker file and in the database. While the file is being
    /// written, both the old and the new value are valid. Returns the error, or null on success.
    /// </summary>
    private Exception? Increment(DonationStatus status)
    {
        var donation = status.Donation;
        var next = Math.Max(status.Generation + 1, store.GetGenerations(donation.Id).Max);
        MarkChanged(donation.Id);
        store.SaveGenerations(donation.Id, status.Generation, next);
        // After a crash, a marker that is ahead of the database would make the node verify the whole folder again.
        if (!store.IsSaved) return new IOException("the node's database cannot be written");
        try
        {
            donation.Disk.Run(() => WriteMarker(status, next), Disk.SlowSeconds);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return e;
        }
        store.SaveGenerations(donation.Id, next, next);
        _upToDate[donation.Id] = donation;
        return null;
    }

    private static void WriteMarker(DonationStatus status, long next)
    {
        var donation = status.Donation;
        var marker = DonationMarkerFile.Read(donation.Path);
        if (marker is null || (marker.Donation, marker.Generation) != (donation.Id, status.Generation))
            throw new IOException($"the disk at {donation.Path} has just been replaced");
        var isHandingOver = donation.Returning || donation.Drain is not null;
        (marker with { Generation = next, QuotaBytes = donation.QuotaBytes, IsHandingOver = isHandingOver })
            .Write(donation.Path);
    }
}
