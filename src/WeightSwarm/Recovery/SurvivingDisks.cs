using WeightSwarm.Cli.Service;
using WeightSwarm.Node.Lifecycle.Backups;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Cli.Recovery;

/// <summary>Finds a lost node's donated folders, and decides which of them a restore may use again.</summary>
internal sealed class SurvivingDisks(CliSession session, BackupFile backup, Action<string> warn)
{
    private readonly IReadOnlyDictionary<string, long> _known = backup.Node?.Donations ?? [];

    /// <summary>Finds any node's donated folders at the given paths, and at the top of each mounted disk.</summary>
    public static List<SurvivingDonation> FindAll(HostMachine machine, IEnumerable<string> paths)
    {
        var table = BoundedFileReader.ReadKernelFile(machine.ResolvePath("/proc/self/mountinfo"));
        // Entering an automount point would mount its share.
        var points = table.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(MountEntry.Parse)
            .Where(mount => mount.Type != "autofs" && ServicePathRules.GetWriteRejection(mount.Point) is null)
            .Select(mount => machine.ResolvePath(mount.Point)).Distinct();
        return [.. SurvivingDonation.FindAt(paths).Concat(SurvivingDonation.FindOn(points)).DistinctBy(d => d.Path)];
    }

    public static string FormatDonate(long quotaBytes, string path) => quotaBytes > 0
        ? DonationFault.FormatDonate(quotaBytes, path) : $"weightswarm donate SIZE {ShellQuoting.Quote(path)}";

    /// <summary>
    /// Returns the folders to use again, with their quotas in bytes. Warns of each other folder that the backup names
    /// or that has this node's marker, with the command that donates it.
    /// </summary>
    public async Task<List<(SurvivingDonation Folder, long Quota)>> ChooseAsync()
    {
        var defaultPath = DonationStructure.GetDefaultPath(session.DaemonFolder);
        var all = FindAll(session.Machine, [.. _known.Keys.Where(path => path.Length > 0), defaultPath]);
        // A bind mount or a copy of a folder has the same marker.
        var own = all.Where(found => found.Marker.Node == $"{backup.NodeId}")
            .DistinctBy(found => found.Marker.Donation).ToList();
        foreach (var (known, quota) in _known)
        {
            var path = known.Length == 0 ? defaultPath : known;
            var found = all.Find(one => one.Path == path);
            if (found is not null && found.Marker.Node != $"{backup.NodeId}")
                warn($"{path} is now donated to another node. If that node is gone, run " +
                    $"`{FormatDonate(quota, path)} --take-over`");
            else if (found is null && known.Length > 0)
                warn($"no donated folder was found at {path}. If it is not listed under another path and its disk " +
                    $"has survived, mount it and run `{FormatDonate(quota, path)}`");
        }

        List<(SurvivingDonation, long)> chosen = [];
        var inUse = await Task.WhenAll(
            own.Select(found => found.IsInUseAsync(session.Terminal.Clock, session.Cancellation)));
        foreach (var (found, isInUse) in own.Zip(inUse))
        {
            // The marker is newer than the backup.
            var quota = found.Marker.QuotaBytes > 0 ? found.Marker.QuotaBytes : _known.GetValueOrDefault(found.Path);
            var command = FormatDonate(quota, found.Path);
            if (isInUse)
                warn($"{found.Path} is in use by the original node, which is still running, so it was left alone. " +
                    $"To replace that node, stop it first, and then run `{command}`");
            else if (found.Marker.IsHandingOver)
                warn($"{found.Path} was being emptied, so it is not used, although it may hold last copies. To use " +
                    $"it: `{command}`");
            else if (backup.Node is null || quota == 0) warn($"to use the surviving disk again, run `{command}`");
            else chosen.Add((found, quota));
        }
        return chosen;
    }
}
