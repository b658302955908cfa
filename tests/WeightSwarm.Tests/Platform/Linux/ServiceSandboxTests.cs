using WeightSwarm.Cli.Service;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Platform.Linux;

/// <summary>Tests the explanations for folders that the service's sandbox hides from the daemon.</summary>
public sealed class ServiceSandboxTests
{
    private const string Mounts =
        "291 0 254:0 / / ro,relatime shared:1 master:1 - ext4 /dev/vda rw\n" +
        "312 291 0:62 / /home ro,nosuid,nodev shared:105 - tmpfs tmpfs rw\n" +
        "313 312 254:0 /home/ann/my\\040models /home/ann/my\\040models ro shared:106 master:1 - ext4 /dev/vda rw\n";

    [Fact]
    public void WritablePaths_AreReadAsTheyWereWritten()
    {
        const string Odd = "/mnt/50% \"of\" Ann's\\disk";
        var unit = "ReadWritePaths=/tmp /var/tmp/\n#ReadWritePaths=/no\nBindReadOnlyPaths=/no\n"
            + SystemdFolderAccessDropIn.FormatWritable(Odd);
        Assert.Equal(["/tmp", "/var/tmp", Odd], ServiceWritablePaths.Parse(unit));
    }

    [Fact]
    public void HiddenHomePath_SuggestsCommandToGrantAccess()
    {
        var sandbox = new ServiceSandbox(Mounts, "/var/lib/weightswarm");
        Assert.Contains("is in a home folder, which the service cannot see", sandbox.ExplainNotReadable("/home/ann"),
            StringComparison.Ordinal);
        Assert.Contains("`sudo weightswarm service install --read '/home/ann/a b'`",
            sandbox.ExplainNotReadable("/home/ann/a b"), StringComparison.Ordinal);
        Assert.Contains("`sudo weightswarm service install --folder /home/ann/m`",
            sandbox.ExplainNotWritable("/home/ann/m"), StringComparison.Ordinal);
        Assert.Null(sandbox.ExplainNotReadable("/home/ann/my models/m"));
        Assert.Null(sandbox.ExplainNotReadable("/homes/ann"));
    }

    [Fact]
    public void HomePath_WithoutSandbox_GivesNoHint()
    {
        var sandbox = new ServiceSandbox(
            "291 0 254:0 / / rw shared:1 - ext4 /dev/vda rw\n292 291 254:1 / /home rw - ext4 /dev/vdb rw\n", null);
        Assert.Null(sandbox.ExplainNotReadable("/home/ann/m"));
        Assert.Null(sandbox.ExplainNotWritable("/home/ann/m"));
        Assert.Null(sandbox.ExplainNotPersistent("/tmp/m"));
    }

    [Fact]
    public void ReadOnlyMount_IsTheSandboxsDoing_OnlyIfItsFileSystemIsWritable()
    {
        const string mounts = Mounts + "320 291 8:17 / /mnt/sound ro - ext4 /dev/sdb1 rw\n" +
            "321 291 8:33 / /mnt/failed ro - ext4 /dev/sdc1 ro,errors=remount-ro\n";
        var sandbox = new ServiceSandbox(mounts, "/var/lib/weightswarm");

        Assert.True(sandbox.IsWriteProtected("/mnt/sound/weightswarm"));
        Assert.False(sandbox.IsWriteProtected("/mnt/failed/weightswarm"));
        Assert.False(new ServiceSandbox(mounts, null).IsWriteProtected("/mnt/sound/weightswarm"));
    }

    [Fact]
    public void TemporaryFolder_IsReportedAsNotPersistent()
    {
        var sandbox = new ServiceSandbox(Mounts, "/var/lib/weightswarm");
        Assert.Contains("'/tmp/m'", sandbox.ExplainNotPersistent("/tmp/m"), StringComparison.Ordinal);
        Assert.Null(sandbox.ExplainNotPersistent("/mnt/tmp/m"));
    }

    [Fact]
    public void WritableFolder_WithServiceSubfolder_ResolvesToItself()
    {
        using var folder = new TempFolder();
        Directory.CreateDirectory(folder.At(ServiceSandbox.Subfolder));
        Assert.Equal(folder.At(""), ServiceSandbox.ResolveServiceFolder(folder.At("")));
    }
}
