using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Tests.Platform.Linux;

public class FileSystemIdentifierTests
{
    private static readonly string[] _mounts =
    [
        "36 35 98:0 / / rw,noatime shared:1 - ext4 /dev/root rw,errors=continue",
        "41 36 0:45 /first /mnt/first rw - btrfs /dev/sdb rw,subvol=/first",
        "42 36 0:45 /second /mnt/second rw - btrfs /dev/sdb rw,subvol=/second",
        "43 36 0:50 / /tank/a rw master:1 - zfs tank/a rw",
        "44 36 0:51 / /tank/b rw - zfs tank/b/c rw",
        "45 36 0:52 / /other rw - zfs other rw",
    ];

    [Fact]
    public void SubvolumesOfOneBtrfs_AreOneFileSystem()
    {
        Assert.Equal(45UL, FileSystemIdentifier.GetId(41, _mounts));
        Assert.Equal(45UL, FileSystemIdentifier.GetId(42, _mounts));
        Assert.Equal(98UL << 32, FileSystemIdentifier.GetId(36, _mounts));
        Assert.Null(FileSystemIdentifier.GetId(4, _mounts));
    }

    [Fact]
    public void DataSetsOfOneZfsPool_ShareItsSpace()
    {
        Assert.Equal(FileSystemIdentifier.GetId(43, _mounts), FileSystemIdentifier.GetId(44, _mounts));
        Assert.NotEqual(FileSystemIdentifier.GetId(43, _mounts), FileSystemIdentifier.GetId(45, _mounts));
    }
}
