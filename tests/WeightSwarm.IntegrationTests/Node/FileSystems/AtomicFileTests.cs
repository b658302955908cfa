using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

public sealed class AtomicFileTests
{
    /// <summary>The error message depends on the errno, which not every .NET call preserves.</summary>
    [Fact]
    public void Write_OnFullVolume_ReportsNoSpace_AndLeavesNoTemporaryFile()
    {
        using var volume = new TmpfsVolume(2 * ModelFolder.MiB);
        File.WriteAllBytes(volume.At("kept"), [1]);
        Assert.ThrowsAny<IOException>(() => File.WriteAllBytes(volume.At("filler"), new byte[4 * ModelFolder.MiB]));
        var failed = Assert.ThrowsAny<IOException>(() => AtomicFile.Write(
            volume.At("kept"), new byte[64 << 10], UnixFileMode.UserRead | UnixFileMode.UserWrite, replace: true));
        Assert.True(Disk.Classify(failed) == DiskError.Full, $"{failed.HResult:x}: {failed.Message}");
        Assert.Equal([1], File.ReadAllBytes(volume.At("kept")));
        Assert.Equal(["filler", "kept"], Directory.GetFiles(volume.Folder).Select(Path.GetFileName).Order());
    }
}
