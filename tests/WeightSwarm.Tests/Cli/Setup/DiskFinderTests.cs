using WeightSwarm.Cli.Setup;

namespace WeightSwarm.Tests.Cli.Setup;

public sealed class DiskFinderTests
{
    private const string Mounts = """
        1 0 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
        2 1 8:2 / /boot/efi rw - vfat /dev/sda2 rw
        3 1 0:30 / /mnt/memory rw - tmpfs tmpfs rw
        4 1 8:17 / /media/anna/My\040Disk rw,nosuid shared:7 - exfat /dev/sdb1 rw
        5 1 8:33 / /mnt/frozen ro - ext4 /dev/sdc1 ro
        6 1 0:40 /photos /mnt/pool/photos rw - btrfs /dev/sdd rw
        7 1 0:40 / /mnt/pool rw - btrfs /dev/sdd rw
        8 1 8:1 /srv /mnt/bound rw - ext4 /dev/sda1 rw
        9 1 8:65 / /var/lib/docker rw - xfs /dev/sde1 rw
        10 1 0:50 / /mnt/nas rw - autofs systemd-1 rw
        11 10 0:51 / /mnt/nas rw - nfs4 nas:/share rw
        """;

    [Fact]
    public async Task Find_ListsEachWritableDataDiskOnce_WithTheStateDiskFirst()
    {
        using var machine = new FakeMachine();
        Directory.CreateDirectory(machine.Root + "/proc/self");
        await File.WriteAllTextAsync(machine.Root + "/proc/self/mountinfo", Mounts);

        var disks = await DiskFinder.FindAsync(
            machine.Machine, "/var/lib/weightswarm", TimeProvider.System, CancellationToken.None);

        Assert.Equal(("/", true), (disks[0].MountPoint, disks[0].HoldsState));
        Assert.Equal(
            ["/media/anna/My Disk", "/mnt/nas", "/mnt/pool"],
            disks.Skip(1).Select(disk => disk.MountPoint).Order(StringComparer.Ordinal));
    }
}
