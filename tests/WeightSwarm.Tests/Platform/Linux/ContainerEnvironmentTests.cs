using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Tests.Platform.Linux;

public sealed class ContainerEnvironmentTests
{
    private static readonly string[] _mounts =
    [
        "600 500 0:50 / / rw,relatime master:1 - overlay overlay rw,lowerdir=/l",
        "601 600 8:1 /var/lib/docker/volumes/nas_data/_data /data rw - ext4 /dev/sda1 rw",
        $"602 600 8:1 /var/lib/docker/volumes/{new string('f', 64)}/_data /anonymous rw - ext4 /dev/sda1 rw",
        "603 601 0:51 / /data/scratch rw - tmpfs tmpfs rw",
        @"604 600 0:52 /share /my\040disk rw - fuse.mergerfs pool rw",
        "605 600 0:53 / /tmp rw - tmpfs tmpfs rw",
        "606 605 8:1 /srv/tmp /tmp rw - ext4 /dev/sda1 rw",
    ];

    [Theory]
    [InlineData("/data")]
    [InlineData("/data/weightswarm")]
    [InlineData("/my disk/models")]
    [InlineData("/tmp")]
    public void NamedVolumesAndHostFolders_ArePersistent(string path) => Assert.Null(Explain(path));

    [Theory]
    [InlineData("/", "not on a volume")]
    [InlineData("/data2", "not on a volume")]
    [InlineData("/anonymous/models", "anonymous volume")]
    [InlineData("/data/scratch", "in memory")]
    public void OtherFolders_AreNotPersistent(string path, string reason) =>
        Assert.Contains(reason, Explain(path), StringComparison.Ordinal);

    private static string? Explain(string path) =>
        ContainerEnvironment.ExplainNotPersistent(path, MountEntry.Find(path, _mounts));
}
