using WeightSwarm.Node.Lifecycle.Backups;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Web.Dashboard.Donating;

/// <summary>A folder that may be donated through the dashboard.</summary>
/// <param name="Path">Absolute; need not exist yet.</param>
/// <param name="MaxBytes">The most space that its volume allows to be donated now.</param>
/// <param name="QuotaBytes">The space already donated in this folder; 0 if none.</param>
internal sealed record DonatableFolder(string Path, long MaxBytes, long QuotaBytes)
{
    /// <summary>The marker of an earlier donation that this node does not use; null if there is none.</summary>
    public DonationMarkerFile? Survivor { get; init; }
}

/// <summary>
/// Finds the folders that a dashboard user may donate: those already donated, the default folder, and one folder on
/// each other mount that the daemon can write to. For the sandboxed service, those mounts are the folders it was
/// granted access to; in a container, they are the volumes. Earlier donations directly below those mounts are
/// listed too.
/// </summary>
internal sealed class DonatableFolderFinder(DonationLedger ledger, StateFolder state, TimeProvider time)
{
    private const int CanWrite = 2; // W_OK

    // A dead network share never responds, and a sleeping disk takes seconds.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    private static readonly string[] _unsuitableTypes = ["tmpfs", "ramfs", "devtmpfs", "overlay", "squashfs", "autofs"];
    private static readonly string[] _systemFolders =
    [
        "/boot", "/dev", "/efi", "/etc", "/nix", "/proc", "/run", "/snap", "/sys", "/tmp", "/usr", "/var/cache",
        "/var/lib", "/var/log", "/var/snap", "/var/tmp",
    ];

    public async Task<IReadOnlyList<DonatableFolder>> ListAsync()
    {
        var donations = ledger.GetStatus();
        var taken = donations.Select(status => status.Donation.Path).ToList();
        var points = SelectMountPoints(
            await File.ReadAllLinesAsync("/proc/self/mountinfo"),
            [.. taken, SymlinkPathResolver.Resolve(state.FolderPath)]).ToList();
        // A link on a disk must not lead to a folder elsewhere.
        var survivors = SurvivingDonation.FindOn(points)
            .Where(found => points.Exists(point => Paths.IsWithin(found.Path, point)))
            .Concat(SurvivingDonation.FindAt([ledger.DefaultPath])).ExceptBy(taken, found => found.Path)
            .ToDictionary(found => found.Path, found => found.Marker);
        var quotas = donations.Where(status => status.State == DonationState.Present)
            .ToDictionary(status => status.Donation.Path, status => status.Donation.QuotaBytes);
        IEnumerable<string> paths =
        [
            .. quotas.Keys, .. taken.Contains(ledger.DefaultPath) ? [] : new[] { ledger.DefaultPath },
            .. (await Task.WhenAll(points.Select(ProbeAsync))).OfType<string>(), .. survivors.Keys,
        ];
        return
        [
            // In a container, the default folder is a mount point too.
            .. paths.Distinct()
                .Select(one => new DonatableFolder(one, ledger.GetMaxQuota(one), quotas.GetValueOrDefault(one))
                {
                    Survivor = survivors.GetValueOrDefault(one),
                }),
        ];
    }

    /// <summary>Selects the mount points that suit model storage and contain no folder already in use.</summary>
    /// <param name="mountTable">The lines of /proc/self/mountinfo.</param>
    /// <param name="inUse">The donated folders and the state folder.</param>
    internal static IEnumerable<string> SelectMountPoints(string[] mountTable, IReadOnlyList<string> inUse) =>
        // A later mount hides an earlier one at the same point.
        mountTable.Select(MountEntry.Parse).Reverse().DistinctBy(mount => mount.Point)
            .Where(mount => !_unsuitableTypes.Contains(mount.Type)).Select(mount => mount.Point)
            .Where(point => Paths.IsWithin(point, "/run/media")
                || (point != "/" && !_systemFolders.Any(folder => Paths.IsWithin(point, folder))))
            .Where(point => !inUse.Any(folder => Paths.IsWithin(point, folder)))
            .Except(inUse.Select(folder => MountEntry.Find(folder, mountTable)?.Point ?? ""))
            .Order(StringComparer.Ordinal);

    /// <summary>
    /// Chooses the folder to donate on a mount: the mount point if it is empty or already a donated folder, otherwise
    /// its <c>weightswarm</c> subfolder. An existing subfolder is preferred. Returns null if the folder is unusable.
    /// </summary>
    internal static string? ChooseFolder(string point)
    {
        if (!Directory.Exists(point)) return null;
        var subfolder = Path.Combine(point, ServiceSandbox.Subfolder);
        // Anyone who can write to the disk could point a link at another folder.
        if (new FileInfo(subfolder).LinkTarget is not null) return null;
        if (Directory.Exists(subfolder)) return LinuxFileSyscalls.CheckAccess(subfolder, CanWrite)
            == 0 ? subfolder : null;
        if (LinuxFileSyscalls.CheckAccess(point, CanWrite) != 0) return null;
        return DonationStructure.IsDonation(point)
            || Directory.EnumerateFileSystemEntries(point).All(entry => Path.GetFileName(entry) == "lost+found")
            ? point : subfolder;
    }

    private async Task<string?> ProbeAsync(string point)
    {
        try
        {
            var folder = await Task.Run(() => ChooseFolder(point)).WaitAsync(_timeout, time);
            return folder is null || ContainerEnvironment.ExplainNotPersistent(folder) is not null ? null : folder;
        }
        catch (Exception e) when (e is TimeoutException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
