using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Control.Storage;

/// <summary>
/// Tracks the configured sizes that must yield to a surviving disk. After a restore or salvage, the database may lack
/// the command that overrode a size. The sizes at the first start therefore count as old, until they change.
/// </summary>
internal sealed class RestoredDonationSizes(StoredValues values, Func<string, Donation?> findDonation)
{
    /// <summary>Notes the configured sizes, if this is the first start after a restore.</summary>
    /// <param name="folders">Each size is a setting's value: bytes, or a share of the free space.</param>
    public void Record(IEnumerable<(string Path, object Size)> folders)
    {
        if (!values.DonationsRestored.Get()) return;
        var backedUp = values.BackedUpQuotas.Get();
        foreach (var (path, size) in folders)
        {
            var (applied, earlier) = (values.ConfiguredQuota(path).Get(), values.SizeAtRestore(path).Get());
            var quota = applied is null ? 0 : backedUp?.GetValueOrDefault(applied.Id) ?? 0;
            var isAsBackedUp = earlier is null && HasQuota(path, quota);
            if (isAsBackedUp) continue;

            // The default folder is lost with the state folder, except in a container, where it is another volume.
            var isInStateFolder = path.Length == 0 && !ContainerEnvironment.IsCurrent;
            var mayHaveHadDisk = backedUp is null && applied is null && !isInStateFolder;
            var awaitsDisk = quota > 0 || mayHaveHadDisk || earlier is { AwaitsDisk: true };
            values.SizeAtRestore(path).Save(new RestoredFolderSize(Format(size), awaitsDisk));
            // With this record, a missing disk would look as if the owner had taken it back.
            if (awaitsDisk) values.ConfiguredQuota(path).Save(null);
        }
        values.DonationsRestored.Save(false);
        values.BackedUpQuotas.Save(null);
    }

    /// <summary>Forgets a folder's old size if the owner has configured another since.</summary>
    public void ForgetIfChanged(string path, object size)
    {
        if (values.SizeAtRestore(path).Get() is not { } old || old.Size == Format(size)) return;
        // The new value must count as new even if the backup has the same one.
        values.EnvironmentQuota(path).Save(new QuotaFromEnvironment(Bytes: 0, Superseded: null));
        values.SizeAtRestore(path).Save(null);
    }

    /// <summary>Whether a surviving folder's own size overrides the configured one.</summary>
    public bool YieldsToDisk(string path)
    {
        if (values.SizeAtRestore(path).Get() is not null) return true;
        // A node whose key files were copied back by hand has no record of a restore, or of the folder.
        return values.ConfiguredQuota(path).Get() is null && values.EnvironmentQuota(path).Get() is null
            && findDonation(path) is null;
    }

    /// <summary>Whether a folder without a marker may be an empty mount point, or have been taken back.</summary>
    public bool AwaitsDisk(string path) => values.SizeAtRestore(path).Get() is { AwaitsDisk: true };

    private bool HasQuota(string path, long bytes)
    {
        try
        {
            return findDonation(path)?.QuotaBytes == bytes;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Applying the folder's configuration reports the error.
            return false;
        }
    }

    private static string Format(object size) => size is uint share ? $"share:{share}" : $"bytes:{size}";
}
