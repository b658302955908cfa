using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Service;

/// <summary>
/// A mounted exFAT, FAT or NTFS volume. Its files have no owners of their own, so only its mount options can give the
/// service access, and only to the whole volume.
/// </summary>
internal sealed class FatOrNtfsVolume(HostMachine machine, CancellationToken cancellation)
{
    private const string Fstab = "/etc/fstab";
    private const int AllRights = 0b111_111_111, GroupAll = 0b000_111_000, GroupReadWrite = 0b000_110_000;
    private const int ReadWriteSearch = 0b111;

    // Options that affect file names or safe removal, and so must survive the remount.
    private static readonly string[] _keptOptions = ["iocharset", "codepage", "utf8", "shortname", "flush", "errors"];

    public required string MountPoint { get; init; }

    /// <summary>The file system type, as mount(8) names it.</summary>
    public required string Type { get; init; }

    /// <summary>Whether the service's user can write to the volume as it is mounted now.</summary>
    public required bool IsWritable { get; init; }

    private string Device { get; init; } = "";

    private string Uuid { get; init; } = "";

    private string[] Options { get; init; } = [];

    private (uint User, uint Group, int Mode) Owner { get; init; }

    /// <summary>Returns the volume of a mount; null if its file system supports ownership.</summary>
    public static async Task<FatOrNtfsVolume?> FindAsync(
        HostMachine machine, MountEntry? mount, CancellationToken cancellation)
    {
        var type = mount?.Type switch
        {
            "exfat" or "vfat" or "msdos" => mount.Type,
            "fuseblk" => await ProbeAsync("TYPE") switch { "exfat" => "exfat-fuse", "ntfs" => "ntfs-3g", _ => null },
            _ => null,
        };
        if (type is null || Posix.Statx(machine.ResolvePath(mount!.Point)) is not { } root) return null;
        // The service's user may not exist yet.
        var service = machine.FindUser(ServiceInstaller.User) ?? UnixUser.Nobody;
        return new FatOrNtfsVolume(machine, cancellation)
        {
            MountPoint = mount.Point,
            Type = type,
            IsWritable = service.HasPermission(machine.ResolvePath(mount.Point), ReadWriteSearch),
            Device = mount.Source,
            Uuid = await ProbeAsync("UUID"),
            Options = mount.Options.Split(','),
            Owner = (root.User, root.Group, root.Mode & AllRights),
        };

        async Task<string> ProbeAsync(string tag) => await machine.Run(
            "blkid", ["--probe", "--output", "value", "--match-tag", tag, mount!.Source], cancellation)
            is { Code: 0 } result ? result.Output : "";
    }

    /// <summary>
    /// Mounts the volume again with write access for the service's group, and records that in /etc/fstab. Its owner
    /// and other users keep their access. Changes nothing if it fails.
    /// </summary>
    /// <exception cref="CommandException">The volume is busy, read-only, or already listed in /etc/fstab.</exception>
    public async Task ShareWithServiceAsync(uint serviceGroup)
    {
        var fileMode = FindFileMode();
        var shared = FormatOptions(serviceGroup, Owner.Mode | GroupAll, fileMode | GroupReadWrite);
        var fstab = machine.ResolvePath(Fstab);
        var table = File.Exists(fstab) ? await File.ReadAllTextAsync(fstab, cancellation) : "";
        CheckCanRemount(table, shared);
        if (await RunAsync("umount", MountPoint) is { Code: not 0 } busy)
            throw new CommandException(ErrorCode.VolumeBusy,
                $"cannot remount '{MountPoint}' ({busy.Output}): close the programs and shells that use it, and " +
                "repeat this command");
        if (await MountAsync(shared) is { Code: not 0 } failed)
        {
            var isBack = (await MountAsync(FormatOptions(Owner.Group, Owner.Mode, fileMode))).Code == 0;
            throw new CommandException(ErrorCode.MountFailed,
                $"cannot mount '{MountPoint}' for the service ({failed.Output})" +
                (isBack ? "; its previous mount was restored" : "; unplug the disk and plug it in again"));
        }
        // `users` lets the desktop mount and eject it without a password, as before. Appending cannot damage the table.
        await File.AppendAllTextAsync(fstab,
            (table is "" or [.., '\n'] ? "" : "\n") + "# Added by weightswarm, so that its service can write here.\n" +
            $"UUID={Uuid} {Escape(MountPoint)} {Type} {shared},users,exec,nofail,x-systemd.device-timeout=10s 0 0\n",
            CancellationToken.None);
    }

    private void CheckCanRemount(string table, string shared)
    {
        var point = ShellQuoting.Quote(MountPoint);
        if (Options.Contains("ro"))
            throw new CommandException(ErrorCode.ReadOnly,
                $"'{MountPoint}' is mounted read-only: repair its file system if `sudo dmesg` shows errors, and " +
                "mount it again");
        var isListed = table.Split('\n').Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            .Any(fields => fields is [[not '#', ..] source, var target, ..]
                && (source == $"UUID={Uuid}" || source == Device || target.TrimEnd('/') == Escape(MountPoint)));
        if (isListed || Uuid.Length == 0)
            throw new CommandException(ErrorCode.MountOptions,
                $"the service cannot write to '{MountPoint}', and its file system ({Type}) has no file owners: " +
                $"give it the options {shared} in {Fstab}, run `sudo umount {point} && sudo mount {point}`, and " +
                "repeat this command");
    }

    /// <summary>
    /// Returns the Unix permissions of the volume's files. FUSE mounts do not list their <c>fmask</c> option, so there
    /// the permissions are read from a file.
    /// </summary>
    private int FindFileMode() =>
        Options.FirstOrDefault(option => option.StartsWith("fmask=", StringComparison.Ordinal)) is { } mask
            ? ~Convert.ToInt32(mask.Split('=')[1], 8) & AllRights
        : Directory.EnumerateFiles(machine.ResolvePath(MountPoint), "*", SearchOption.AllDirectories)
            .FirstOrDefault() is { } file ? (int)File.GetUnixFileMode(file) & AllRights : Owner.Mode;

    private static string FormatMask(int mode) => Convert.ToString(~mode & AllRights, 8).PadLeft(3, '0');

    private string FormatOptions(uint group, int folderMode, int fileMode) => string.Join(',',
    [
        $"uid={Owner.User}", $"gid={group}", $"dmask={FormatMask(folderMode)}", $"fmask={FormatMask(fileMode)}",
        .. Options.Where(option => _keptOptions.Contains(option.Split('=')[0])), "nosuid", "nodev", "X-mount.mkdir",
    ]);

    private Task<ExternalProgramResult> MountAsync(string options) =>
        RunAsync("mount", "-t", Type, "-o", options, Device, MountPoint);

    // Not cancellable: Ctrl-C must not leave the disk unmounted.
    private Task<ExternalProgramResult> RunAsync(string program, params string[] arguments) =>
        machine.Run(program, arguments, CancellationToken.None);

    /// <summary>Escapes a field of fstab(5), so that a disk's label cannot add fields or lines.</summary>
    private static string Escape(string field) => string.Concat(field.Select(
        c => c is <= ' ' or '\\' ? $"\\{Convert.ToString(c, 8).PadLeft(3, '0')}" : c.ToString()));
}
