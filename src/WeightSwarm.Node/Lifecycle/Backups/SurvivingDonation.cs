using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Lifecycle.Backups;

/// <summary>A donated folder that was found on a disk, by its real path, without asking a daemon.</summary>
public sealed record SurvivingDonation(string Path, DonationMarkerFile Marker)
{
    /// <summary>Finds the donated folders at the given paths. Unreadable and hung disks are skipped.</summary>
    public static List<SurvivingDonation> FindAt(IEnumerable<string> paths) =>
        [.. paths.Select(path => Try(path, () => Read(path))).OfType<SurvivingDonation>().DistinctBy(one => one.Path)];

    /// <summary>Finds the donated folders at the given mount points, and directly below them.</summary>
    public static List<SurvivingDonation> FindOn(IEnumerable<string> mountPoints) => FindAt(
        mountPoints.SelectMany(point => (Try(point, () => DiskFiles.ListFolders(point)) ?? []).Prepend(point)));

    /// <summary>
    /// Whether a running daemon uses the folder, which takes eight seconds to rule out. False if the folder cannot be
    /// written to, so that a failing disk can still be recovered.
    /// </summary>
    public async Task<bool> IsInUseAsync(TimeProvider time, CancellationToken cancellation)
    {
        try
        {
            return await DonationInUseCheck.IsAnsweredAsync(Path, time, cancellation);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return false;
        }
    }

    private static SurvivingDonation? Read(string path) =>
        DonationMarkerFile.TryRead(path) is { Node: not null } marker ? new(DiskFiles.Resolve(path), marker) : null;

    private static T? Try<T>(string path, Func<T?> read)
        where T : class
    {
        try
        {
            return Disk.Of(path).Run(read, Disk.ProbeSeconds);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return null;
        }
    }
}
