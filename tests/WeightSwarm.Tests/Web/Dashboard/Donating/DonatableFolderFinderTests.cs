using WeightSwarm.Tests.Torrent;
using WeightSwarm.Web.Dashboard.Donating;

namespace WeightSwarm.Tests.Web.Dashboard.Donating;

public sealed class DonatableFolderFinderTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Delete();

    [Fact]
    public void SelectMountPoints_ExcludesSystemInMemoryAndUsedVolumes()
    {
        string[] mounts =
        [
            "/ ext4", "/proc proc", "/boot/efi vfat", "/etc/hosts ext4", "/var/tmp ext4", "/state xfs", "/home ext4",
            "/home tmpfs", "/home/anna/models ext4", "/mnt/auto autofs", "/mnt/used ext4", "/mnt/used/ws/inner ext4",
            "/mnt/used2 ext4", @"/run/media/anna/My\040Disk exfat", "/run/user/1000/gvfs fuse.gvfsd-fuse",
        ];
        var table = mounts.Select(mount => $"1 1 8:1 / {mount.Split(' ')[0]} rw - {mount.Split(' ')[1]} disk rw");
        Assert.Equal(
            ["/home/anna/models", "/mnt/used2", "/run/media/anna/My Disk"],
            DonatableFolderFinder.SelectMountPoints([.. table], ["/state", "/mnt/used/ws"]));
    }

    [Fact]
    public void ChooseFolder_ReturnsEmptyMountPointOrSubfolder_ButNeverALink()
    {
        var (point, subfolder) = (_folder.FullPath, Path.Combine(_folder.FullPath, "weightswarm"));
        Directory.CreateDirectory(Path.Combine(point, "lost+found"));
        Assert.Equal(point, DonatableFolderFinder.ChooseFolder(point));

        var photos = Directory.CreateDirectory(Path.Combine(point, "photos")).FullName;
        Assert.Equal(subfolder, DonatableFolderFinder.ChooseFolder(point));

        Directory.CreateSymbolicLink(subfolder, photos);
        Assert.Null(DonatableFolderFinder.ChooseFolder(point));
    }
}
