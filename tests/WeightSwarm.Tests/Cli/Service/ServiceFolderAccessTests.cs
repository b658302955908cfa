using WeightSwarm.Cli.Service;

namespace WeightSwarm.Tests.Cli.Service;

/// <summary>How <c>service install --folder</c> and <c>--read</c> treat folders that belong to a user.</summary>
public class ServiceFolderAccessTests
{
    [Fact]
    public async Task Folder_OwnedByAUser_GetsASubfolderForTheService()
    {
        using var machine = CreateMachineWithFolder("/mnt/disk2", "ann", mount: "/mnt/disk2");
        var result = await Install(machine, "--folder", "/mnt/disk2/");
        Assert.True(result.Code == 0, result.Error);
        Assert.Equal(
            ["create for weightswarm: /mnt/disk2/weightswarm"],
            machine.Runs.Where(line => line.StartsWith("create ", StringComparison.Ordinal)));
        // The entire volume is granted; otherwise it would stay in use after its owner unmounts it.
        Assert.Contains("ReadWritePaths=-/mnt/disk2", ReadGrants(machine));
        Assert.Contains("write access to /mnt/disk2/weightswarm", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Folder_OnAFusePool_IsNotTakenForADiskWithoutOwners()
    {
        using var machine = CreateMachineWithFolder("/mnt/pool", "root", mount: "/mnt/pool");
        machine.Mount = machine.Mount with { Type = "fuse.mergerfs" };
        Assert.Equal(0, (await Install(machine, "--folder", "/mnt/pool")).Code);
        Assert.Contains("create for weightswarm: /mnt/pool/weightswarm", machine.Runs);
    }

    [Fact]
    public async Task Folder_OnRootVolume_IsGrantedWithoutTheVolume()
    {
        using var machine = CreateMachineWithFolder("/srv/data", "root", mount: "/");
        Assert.Equal(0, (await Install(machine, "--folder", "/srv/data")).Code);
        Assert.Contains("ReadWritePaths=-/srv/data/weightswarm", ReadGrants(machine));
    }

    [Fact]
    public async Task Folder_OwnedByTheService_IsUsedDirectly()
    {
        using var machine = CreateMachineWithFolder("/mnt/disk2", "weightswarm", mount: "/mnt/disk2");
        Assert.Equal(0, (await Install(machine, "--folder", "/mnt/disk2")).Code);
        Assert.DoesNotContain(machine.Runs, line => line.Contains("/mnt/disk2/weightswarm", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Folder_WithSubfolderOwnedByAUser_IsRejectedWithoutChanges()
    {
        using var machine = CreateMachineWithFolder("/mnt/disk2/weightswarm", "ann", mount: "/mnt/disk2");
        var result = await Install(machine, "--folder", "/mnt/disk2");
        Assert.Equal(5, result.Code);
        Assert.Contains("'/mnt/disk2/weightswarm', but it belongs to 'ann'", result.Error, StringComparison.Ordinal);
        Assert.Empty(machine.Runs);
    }

    [Fact]
    public async Task Folder_InaccessibleToTheService_IsRejectedAndCleanedUp()
    {
        using var machine = CreateMachineWithFolder("/media/ann/disk", "ann", mount: "/media/ann/disk");
        var result = await new CliRun { Machine = machine.Machine with { ServiceCanAccess = (_, _) => false } }
            .RunAsync(["service", "install", "--folder", "/media/ann/disk"]);
        Assert.Equal(5, result.Code);
        Assert.Contains("cannot reach '/media/ann/disk/weightswarm'", result.Error, StringComparison.Ordinal);
        Assert.Equal("rmdir /media/ann/disk/weightswarm", machine.Runs[^1]);
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/etc")]
    [InlineData("/usr/share/weights")]
    [InlineData("/var")]
    [InlineData("/run/weights")]
    [InlineData("/tmp/weights")]
    [InlineData("/var/lib/weightswarm/donation")]
    public async Task SystemFolder_IsRejectedWithoutChanges(string path)
    {
        using var machine = new FakeMachine();
        var result = await Install(machine, "--folder", path);
        Assert.Equal(5, result.Code);
        Assert.Contains($"'{path}'", result.Error, StringComparison.Ordinal);
        Assert.Empty(machine.Runs);
    }

    [Theory]
    [InlineData("/home")]
    [InlineData("/srv")]
    [InlineData("/var/weights")]
    [InlineData("/run/media/ann/disk")]
    public void DataFolder_IsAccepted(string path) => Assert.Null(ServicePathRules.GetWriteRejection(path));

    [Fact]
    public async Task Install_Again_RemembersEveryFolder()
    {
        using var machine = CreateMachineWithFolder("/mnt/disk2", "ann", mount: "/mnt/disk2");
        Directory.CreateDirectory(machine.Root + "/home/ann/models");
        Assert.Equal(0, (await Install(machine, "--folder", "/mnt/disk2", "--read", "/home/ann/models")).Code);
        var before = ReadGrants(machine);
        Assert.Equal(0, (await Install(machine)).Code);
        Assert.Equal(before, ReadGrants(machine));
        Assert.Contains("BindReadOnlyPaths=-/home/ann/models", before);
    }

    [Fact]
    public async Task Read_HubCache_AlsoGrantsLinkTargets()
    {
        const string model = "/home/ann/.cache/huggingface/hub/models--org--m";
        using var machine = new FakeMachine();
        var snapshot = Directory.CreateDirectory($"{machine.Root}{model}/snapshots/1/sub").FullName;
        File.CreateSymbolicLink($"{snapshot}/dangling", "nothing");
        Directory.CreateSymbolicLink($"{snapshot}/loop", "..");
        foreach (var target in (string[])[$"{model}/blobs/aa", $"{model}/blobs/bb", "/srv/shared/cc", "/home/ann/dd"])
        {
            Directory.CreateDirectory(Path.GetDirectoryName(machine.Root + target)!);
            File.WriteAllText(machine.Root + target, "data");
            File.CreateSymbolicLink($"{snapshot}/{Path.GetFileName(target)}", machine.Root + target);
        }
        Assert.Equal(0, (await Install(machine, "--read", $"{model}/snapshots/1")).Code);
        Assert.Equal(
        [
            $"BindReadOnlyPaths=-{model}/snapshots/1", $"BindReadOnlyPaths=-{model}/blobs",
        ], ReadGrants(machine).Where(line => line.StartsWith("Bind", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Read_MissingFolder_IsNotFound()
    {
        using var machine = new FakeMachine();
        Assert.Equal(3, (await Install(machine, "--read", "/home/ann/nothing")).Code);
    }

    private static FakeMachine CreateMachineWithFolder(string path, string owner, string mount)
    {
        var machine = new FakeMachine { Mount = new("/", mount, "ext4"), Owners = { [path] = owner } };
        Directory.CreateDirectory(machine.Root + path);
        return machine;
    }

    private static string[] ReadGrants(FakeMachine machine) =>
        File.ReadAllLines(machine.Root + SystemdFolderAccessDropIn.Path);

    private static Task<CliResult> Install(FakeMachine machine, params string[] args) =>
        new CliRun { Machine = machine.Machine }.RunAsync(["service", "install", .. args]);
}
