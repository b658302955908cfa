using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Cli.Service;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Service;

/// <summary>
/// Commands grant the sandboxed service access to a folder. tests/packaging/service tests the same under systemd.
/// </summary>
public sealed class FolderAccessGranterTests : IAsyncLifetime
{
    private const string Disk = "/media/ann/my disk", Restart = "systemctl restart weightswarm.service";
    private const UnixFileMode Private = (UnixFileMode)0b111_000_000, PrivateFile = (UnixFileMode)0b110_000_000;

    private static readonly UnixUser _service = new(4321, [4320]), _stranger = new(4322, [4322]);

    private readonly FakeMachine _machine = new();
    private FakeDaemon _daemon = null!;

    public async ValueTask InitializeAsync()
    {
        _daemon = await FakeDaemon.StartAsync();
        Directory.CreateDirectory(At("/var/lib"));
        Directory.CreateSymbolicLink(At("/var/lib/weightswarm"), _daemon.StateFolder);
        _daemon.Control.OnPreview = request => new() { Models = { new PreviewInfo { Path = request.Path } } };
        Create(SystemdServiceUnit.PackagedPath, "");
        Directory.CreateDirectory(At(Disk));
        File.SetUnixFileMode(At("/media/ann"), Private);
        _machine.Owners[Disk] = "ann";
        _machine.Mount = new("/", Disk, "ext4");
    }

    public async ValueTask DisposeAsync()
    {
        await _daemon.DisposeAsync();
        _machine.Dispose();
    }

    [Fact]
    public async Task Donate_OnADesktopDisk_GrantsAccessAndRetries()
    {
        FailUntilRestart("not-writable", new DonationsReply());
        var result = await RunAsync("\n", "donate", "1GB", Disk);
        Assert.True(result.Code == 0, result.Error);
        Assert.Contains("pass through /media/ann", result.Error, StringComparison.Ordinal);
        Assert.Equal($"{Disk}/weightswarm", _daemon.Control.Requests.OfType<DonateRequest>().Last().Path);
        Assert.Contains($"ReadWritePaths=\"-{Disk}\"", File.ReadAllLines(At(SystemdFolderAccessDropIn.Path)));
        Assert.True(_service.CanSearch(At("/media/ann")));
        Assert.False(_service.CanRead(At("/media/ann")) || _stranger.CanSearch(At("/media/ann")));
    }

    [Theory]
    [InlineData("n\n", "nothing was changed")]
    [InlineData("", "nothing was changed")]
    [InlineData(null, "--yes")]
    public async Task Donate_WithoutConsent_ChangesNothing(string? answers, string message)
    {
        FailUntilRestart("not-writable", new DonationsReply());
        var result = await RunAsync(answers, "donate", "1GB", Disk);
        Assert.Equal(1, result.Code);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
        Assert.Empty(_machine.Runs);
        Assert.False(_service.CanSearch(At("/media/ann")));
    }

    [Theory]
    [InlineData("--json", false)]
    [InlineData("--yes", true)]
    public async Task Setup_WithoutATerminal_GrantsAccessOnlyWithYes(string option, bool opens)
    {
        var result = await RunSetupAsync(null, option);
        Assert.Equal((opens ? 0 : 1, opens), (result.Code, _machine.Runs.Contains(Restart)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Setup_OnATerminal_AsksOnlyIfItChangesTheUsersFolders(bool needsAcl)
    {
        if (!needsAcl) File.SetUnixFileMode(At("/media/ann"), (UnixFileMode)0b111_101_101);
        // The name gets its default, and any further question is answered with no.
        var result = await RunSetupAsync("\nn\n");
        Assert.Equal((needsAcl ? 1 : 0, !needsAcl), (result.Code, _machine.Runs.Contains(Restart)));
    }

    [Fact]
    public async Task Donate_ThroughALinkToASystemFolder_IsRefused()
    {
        FailUntilRestart("not-writable", new DonationsReply());
        Directory.CreateDirectory(At("/etc"));
        Directory.CreateSymbolicLink(At("/media/link"), "../etc");
        Assert.Equal(5, (await RunAsync(null, "donate", "1GB", "/media/link", "--yes")).Code);
        Assert.Empty(_machine.Runs);
    }

    [Fact]
    public async Task Donate_OnExfat_RemountsItForTheServicesGroup()
    {
        UseExfat("# no line break at the end");
        var result = await RunAsync(null, "donate", "1GB", Disk, "--yes");
        Assert.True(result.Code == 0, result.Error);
        var options =
            $"uid={FileOwner.CurrentUserId},gid=4320,dmask=002,fmask=117,iocharset=utf8,nosuid,nodev,X-mount.mkdir";
        Assert.Contains($"mount -t exfat -o {options} /dev/sdb1 {Disk}", _machine.Runs);
        var table = File.ReadAllLines(At("/etc/fstab"));
        Assert.Equal("# no line break at the end", table[0]);
        Assert.StartsWith($@"UUID=AB-CD /media/ann/my\040disk exfat {options},", table[^1], StringComparison.Ordinal);
        Assert.Contains(",nofail", table[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("UUID=AB-CD /mnt/x exfat defaults 0 0\n", "none", "give it the options uid=UID,gid=4320")]
    [InlineData("", "umount", "close the programs")]
    [InlineData("", "mount -t exfat -o uid=UID,gid=4320", "its previous mount was restored")]
    public async Task Donate_OnExfatThatCannotBeRemounted_LeavesFstabAlone(string table, string fails, string message)
    {
        UseExfat(table);
        _machine.Results[Fill(fails)] = new(32, "failed");
        var result = await RunAsync(null, "donate", "1GB", Disk, "--yes");
        Assert.Contains(Fill(message), result.Error, StringComparison.Ordinal);
        Assert.Equal(table, File.ReadAllText(At("/etc/fstab")));
        Assert.DoesNotContain(Restart, _machine.Runs);

        static string Fill(string text) => text.Replace("UID", $"{FileOwner.CurrentUserId}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Add_PrivateFiles_BecomeReadableToTheServiceOnly_ButNotThroughLinks()
    {
        FailUntilRestart("unreadable", FilledMessage.Create<AddEvent>());
        var (weights, key) = (Create("/home/ann/m/sub/w.bin"), Create("/home/ann/.ssh/key"));
        File.CreateSymbolicLink(At("/home/ann/m/link"), key);
        var result = await RunAsync(null, "add", "/home/ann/m", "--name", "a/b", "--yes", "--include", "link");
        Assert.True(result.Code == 0, result.Error);
        Assert.Contains("BindReadOnlyPaths=-/home/ann/m", File.ReadAllLines(At(SystemdFolderAccessDropIn.Path)));
        Assert.True(_service.CanRead(weights));
        Assert.False(_stranger.CanRead(weights) || _service.CanRead(key));
    }

    [Fact]
    public async Task Add_GrantsNoAccessToSkippedFiles_OrFoldersOfLinkTargets()
    {
        FailUntilRestart("unreadable", FilledMessage.Create<AddEvent>());
        string[] closed = [Create("/home/ann/m/.env"), Create("/home/ann/m/.git/config")];
        File.CreateSymbolicLink(At("/home/ann/m/link"), Create("/home/ann/documents/a.txt"));
        string[] add = ["add", "/home/ann/m", "--name", "a/b", "--yes"];
        Assert.Equal(5, (await RunAsync(null, add)).Code);
        Assert.False(File.Exists(At(SystemdFolderAccessDropIn.Path)));
        Assert.Equal(0, (await RunAsync(null, [.. add, "--include", "link"])).Code);
        Assert.DoesNotContain(closed, _service.CanRead);
        Assert.Equal(
            ["BindReadOnlyPaths=-/home/ann/m", "BindReadOnlyPaths=-/home/ann/documents/a.txt"],
            File.ReadAllLines(At(SystemdFolderAccessDropIn.Path))[^2..]);
    }

    [Fact]
    public async Task Add_CacheWithSharedBlobs_OpensOnlyThoseOfItsSnapshots()
    {
        const string Repository = "/home/ann/hub/models--a--b";
        FailUntilRestart("unreadable", FilledMessage.Create<AddEvent>());
        Directory.CreateDirectory(At($"{Repository}/blobs"));
        Directory.CreateDirectory(At($"{Repository}/snapshots/1"));
        File.CreateSymbolicLink(At($"{Repository}/blobs/aa"), Create("/home/ann/hub/blobs/91/91bf"));
        File.CreateSymbolicLink(At($"{Repository}/blobs/bb"), Create("/home/ann/letter"));
        File.CreateSymbolicLink(At($"{Repository}/snapshots/1/w"), "../../blobs/aa");
        Assert.Equal(0, (await RunAsync(null, "add", Repository, "--yes")).Code);
        Assert.Equal(
            [$"BindReadOnlyPaths=-{Repository}", "BindReadOnlyPaths=-/home/ann/hub/blobs/91/91bf"],
            File.ReadAllLines(At(SystemdFolderAccessDropIn.Path))[^2..]);
    }

    [Theory]
    [InlineData("w.bin", "--name a/b/c/d", "bad-name")]
    [InlineData("w.bin", "--name a/b --licence nonsense", "unknown-licence")]
    [InlineData(".env", "--name a/b", "empty")]
    [InlineData("w.safetensors", "--name a/b --licence MIT", "broken-weights")]
    public async Task Add_InvalidModel_ChangesNothing(string file, string options, string code)
    {
        FailUntilRestart("unreadable", FilledMessage.Create<AddEvent>());
        _daemon.Control.OnCheckAdd = () => new() { IsNew = true };
        var path = Create($"/home/ann/m/{file}");
        var result = await RunAsync(null, ["add", "/home/ann/m", "--yes", "--json", .. options.Split(' ')]);
        Assert.Contains($"\"{code}\"", result.Out + result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(Restart, _machine.Runs);
        Assert.False(_service.CanRead(path));
    }

    [Fact]
    public async Task Add_ModelThatTheDaemonWouldReject_ChangesNothing()
    {
        FailUntilRestart("unreadable", FilledMessage.Create<AddEvent>());
        _daemon.Control.OnCheckAdd = () => throw new RpcException(new Status(StatusCode.InvalidArgument, "no licence"));
        var weights = Create("/home/ann/m/w.bin");
        Assert.Equal(2, (await RunAsync(null, "add", "/home/ann/m", "--name", "a/b", "--yes")).Code);
        Assert.DoesNotContain(Restart, _machine.Runs);
        Assert.False(_service.CanRead(weights));
    }

    [Fact]
    public async Task Add_CopyOfABrokenModel_IsLeftToTheDaemon()
    {
        FailUntilRestart("unreadable", FilledMessage.Create<AddEvent>());
        _daemon.Control.OnCheckAdd = () => new() { IsNew = false };
        Create("/home/ann/m/w.safetensors");
        Assert.Equal(0, (await RunAsync(null, "add", "/home/ann/m", "--name", "a/b", "--yes")).Code);
    }

    [Fact]
    public async Task Donate_MoreThanTheVolume_ChangesNothing()
    {
        FailUntilRestart("not-writable", new DonationsReply());
        var result = await RunAsync(null, "donate", "900TB", Disk, "--yes");
        Assert.Contains("does not fit", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(Restart, _machine.Runs);
    }

    [Fact]
    public async Task InstallWithRead_LeavesPrivateFilesPrivate()
    {
        var key = Create("/home/ann/.ssh/key");
        var run = new CliRun { Machine = _machine.Machine with { FindUser = _ => _service } };
        Assert.Equal(0, (await run.RunAsync(["service", "install", "--read", "/home/ann"])).Code);
        Assert.Equal(PrivateFile, File.GetUnixFileMode(key));
    }

    [Fact]
    public async Task Add_EntireHomeFolder_GrantsNoAccess()
    {
        FailUntilRestart("unreadable", new AddEvent());
        var file = Create("/home/ann/w.bin");
        Assert.Equal(5, (await RunAsync(null, "add", "/home/ann", "--name", "a/b", "--yes")).Code);
        Assert.False(_service.CanRead(file));
    }

    [Fact]
    public void Grant_DoesNotRestorePermissionsDisabledByTheAclMask()
    {
        var file = Create("/data/file");
        PosixAcl.Grant(file, _stranger.Id, PosixAcl.Read);
        File.SetUnixFileMode(file, PrivateFile);
        PosixAcl.Grant(file, _service.Id, PosixAcl.Read);
        Assert.Equal((true, false), (_service.CanRead(file), _stranger.CanRead(file)));
    }

    private string At(string path) => _machine.Root + path;

    private string Create(string path, string content = "data")
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(path))!);
        File.WriteAllText(At(path), content);
        File.SetUnixFileMode(At(path), PrivateFile);
        return At(path);
    }

    private void UseExfat(string table)
    {
        FailUntilRestart("not-writable", new DonationsReply());
        File.WriteAllText(Create("/etc/fstab"), table);
        File.SetUnixFileMode(At(Disk), (UnixFileMode)0b111_101_101);
        _machine.Results["blkid"] = new(0, "AB-CD");
        _machine.Mount = MountEntry.Parse(
            @"61 25 8:17 / /media/ann/my\040disk rw,relatime shared:5 - exfat /dev/sdb1 rw,fmask=0177,iocharset=utf8");
    }

    private Task<CliResult> RunSetupAsync(string? answers, params string[] options)
    {
        FailUntilRestart("not-writable", new DonationsReply());
        var donate = _daemon.Control.Replies;
        _daemon.Control.Replies = cancellation => _daemon.Control.Requests[^1] is StatusRequest
            ? new IMessage[] { new StatusReply { Network = new(), Inbound = new() } }.ToAsyncEnumerable()
            : donate(cancellation);
        return RunAsync(answers, ["setup", "--donate", "1GB", "--folder", Disk, .. options]);
    }

    private void FailUntilRestart(string code, IMessage reply) => _daemon.Control.Replies = _ =>
        !_machine.Runs.Contains(Restart) && _daemon.Control.Requests[^1] is not DonationsRequest
            ? throw new RpcException(
                new Status(StatusCode.Internal, "sandboxed"), new Metadata { { "weightswarm-code", code } })
            : new[] { _daemon.Control.Requests[^1] is DonationsRequest ? new DonationsReply() : reply }
                .ToAsyncEnumerable();

    private Task<CliResult> RunAsync(string? answers, params string[] args) => new CliRun
    {
        Machine = _machine.Machine with { FindUser = _ => _service },
        IsTerminal = answers is not null,
        Answers = answers,
        Width = 200,
    }.RunAsync(["--state", At("/var/lib/weightswarm"), .. args]);
}
