using WeightSwarm.Cli.Service;

namespace WeightSwarm.Tests.Cli.Service;

/// <summary>The systemd drop-in that grants access to the owner's folders.</summary>
public class SystemdFolderAccessDropInTests
{
    [Theory]
    [InlineData("/mnt/disk2", "ReadWritePaths=-/mnt/disk2")]
    [InlineData("/mnt/disk one", "ReadWritePaths=\"-/mnt/disk one\"")]
    [InlineData("/mnt/100%", "ReadWritePaths=-/mnt/100%%")]
    [InlineData("/mnt/a\"b\\c", "ReadWritePaths=\"-/mnt/a\\\"b\\\\c\"")]
    [InlineData("/mnt/$x;y", "ReadWritePaths=\"-/mnt/$x;y\"")]
    [InlineData("/home/ann/swarm", "BindPaths=-/home/ann/swarm")]
    [InlineData("/home/ann/a:b", "BindPaths=\"-/home/ann/a:b\"")]
    public void FormatWritable_EscapesThePathForSystemd(string path, string line)
    {
        Assert.Equal(line, SystemdFolderAccessDropIn.FormatWritable(path));
        Assert.Equal("-" + path, SystemdPathQuoting.Unquote(line[(line.IndexOf('=') + 1)..]));
    }

    [Fact]
    public void Add_KeepsExistingLines_WithoutDuplicates()
    {
        var grants = SystemdFolderAccessDropIn.Parse("# mine\n[Service]\nReadWritePaths=-/mnt/a\nMemoryMax=2G\n");
        grants.Add(SystemdFolderAccessDropIn.FormatWritable("/mnt/a"));
        grants.Add(SystemdFolderAccessDropIn.FormatReadable("/home/ann/models"));
        Assert.Equal(
            "# mine\n[Service]\nReadWritePaths=-/mnt/a\nMemoryMax=2G\nBindReadOnlyPaths=-/home/ann/models\n",
            grants.ToString());
    }

    [Fact]
    public void Add_ToEmptyFile_StartsTheSection()
    {
        var grants = SystemdFolderAccessDropIn.Parse("");
        Assert.True(grants.IsEmpty);
        grants.Add(SystemdFolderAccessDropIn.FormatWritable("/mnt/a"));
        Assert.EndsWith("\n[Service]\nReadWritePaths=-/mnt/a\n", grants.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void AddFromUnit_OldUnit_KeepsOnlyNonSystemFolders()
    {
        var grants = SystemdFolderAccessDropIn.Parse("");
        grants.AddFromUnit("ReadWritePaths=/\nReadWritePaths=\"/mnt/disk one\"\nReadWritePaths=/tmp /var/tmp\n");
        Assert.Equal(["ReadWritePaths=\"-/mnt/disk one\""],
            grants.ToString().Split('\n').Where(l => l.StartsWith("ReadWritePaths", StringComparison.Ordinal)));
    }
}
