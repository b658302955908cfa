using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Security;

/// <summary><c>sudo restore</c>, in which the command writes the files with the rights of the caller.</summary>
public sealed class RestoreAsCallerTests(LoneDonor donor) : IClassFixture<LoneDonor>
{
    private const uint User = 65534, Other = 65533;
    private const string Model = "org/model";

    private readonly Swarm _swarm = donor.Swarm;

    [NamespaceFact]
    public async Task Restore_CreatesTheCallersFiles_KeepsThemAndVerifiesThem()
    {
        var model = await AddAsync("org/own");
        var target = Path.Combine(CreateFolder(_swarm, "home", User), "models", "own");

        var first = (await RunAsync(_swarm[0], "restore", "org/own", target)).Succeeded().Json;

        ModelFolder.AssertSame(model, target);
        AssertOwnedByUser(_swarm.At("home"));
        Assert.Equal((3, target), (first.GetProperty("files").GetInt32(), first.GetProperty("folder").GetString()));
        File.Delete(Path.Combine(target, "sub", "b.bin"));
        Assert.Equal(6, (await RunAsync(_swarm[0], "restore", "org/own", target, "--verify")).ExitCode);
        (await RunAsync(_swarm[0], "restore", "org/own", target)).Succeeded();
        (await RunAsync(_swarm[0], "restore", "org/own", target, "--verify")).Succeeded();
        Damage.Invert(Path.Combine(target, "a.bin"));
        (await RunAsync(_swarm[0], "restore", "org/own", target)).Failed(5, "exists", "a.bin");
        (await RunAsync(_swarm[0], "restore", "org/none", target)).Failed(3, "no-such-model");
        (await RunAsync(_swarm[0], "restore", "org/own", target, "--files", "*.gguf")).Failed(3, "no-such-file");
    }

    [NamespaceFact]
    public async Task CallersLinks_AreFollowedOnlyWhereTheCallerCanWrite()
    {
        await AddAsync("org/links");
        var id = (await _swarm[0].AskAsync("show", "org/links")).GetProperty("model").GetProperty("info_hash_v2");
        var home = CreateFolder(_swarm, "linking-home", User);
        foreach (var owner in new uint[] { 0, Other })
        {
            var victim = CreateFolder(_swarm, $"victim{owner}", owner);
            foreach (var link in new[] { "out", $"out/.weightswarm-{id.GetString()![..16]}" })
            {
                var place = Path.Combine(home, $"{owner}-{link.Length}");
                Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(place, link))!);
                Directory.CreateSymbolicLink(Path.Combine(place, link), victim);
                (await RunResult.RunAsync("chown", ["-hR", $"{User}", place])).Succeeded();

                (await RunAsync(_swarm[0], "restore", "org/links", Path.Combine(place, "out")))
                    .Failed(1, "not-writable");

                Assert.Empty(Directory.GetFileSystemEntries(victim));
            }
        }
    }

    [NamespaceFact]
    public async Task Download_LargerThanTheStateVolume_SurvivesAFullDiskAndArrivesOnce()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        var model = ModelFolder.Create(swarm.At("model"), seed: 5, shards: 3, 16 * ModelFolder.MiB);
        await swarm.AddAsync(0, model, Model);
        using var state = new TmpfsVolume(24 * ModelFolder.MiB);
        await using var node = await DaemonProcess.StartAsync(state.At("state"));
        await swarm.JoinAsync([node]);
        await swarm.UntilAsync(async () => (await node.RunAsync("show", Model)).ExitCode == 0, "the entry");
        using var disk = new TmpfsVolume(52 * ModelFolder.MiB);
        FileOwner.Change(disk.Folder, 0, User);

        await node.AskAsync("limits", "set", "--down", "4MB");
        var filling = RunAsync(node, "restore", Model, disk.At("out"));
        await swarm.CatchAsync(() => Task.FromResult(filling.IsCompleted || CountBytes(disk) > 0), "the first piece");
        await File.WriteAllBytesAsync(disk.At("filler"), new byte[20 * ModelFolder.MiB]);
        await node.AskAsync("limits", "clear");
        (await filling).Failed(8, "no-space", "run the same command again");
        AssertOwnedByUser(disk.At("out"));
        File.Delete(disk.At("filler"));

        // The second run must not need the pieces that the first one wrote.
        var uploaded = await node.GetReceivedBytesAsync();
        (await RunAsync(node, "restore", Model, disk.At("out"))).Succeeded();
        ModelFolder.AssertSame(model, disk.At("out"));
        Assert.InRange(await node.GetReceivedBytesAsync() - uploaded, 0, 40 * ModelFolder.MiB);
        AssertOwnedByUser(disk.At("out"));
        Assert.Empty(Directory.GetFileSystemEntries(state.At("state", "restore-buffers")));
    }

    [NamespaceFact]
    public async Task FromDisks_ReadsAsRoot_AndWritesAsTheCaller()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2);
        var model = ModelFolder.Create(swarm.At("model"), seed: 6, shards: 1, ModelFolder.MiB);
        await swarm.DonateAsync(1, "50MB");
        await swarm.AddAsync(0, model, Model);
        var (home, disk) = (CreateFolder(swarm, "home", User), swarm.GetDonation(1));
        File.SetUnixFileMode(disk, (UnixFileMode)0b111_000_000);

        await swarm.UntilAsync(
            async () => (await RunAsync(swarm[1], "restore", Model, $"{home}/out", "--from", disk)).ExitCode == 0,
            "a complete copy on the disk");

        ModelFolder.AssertSame(model, $"{home}/out");
        AssertOwnedByUser(home);
        Directory.CreateSymbolicLink($"{home}/link", CreateFolder(swarm, "victim", 0));
        FileOwner.Change($"{home}/link", 0, User);
        (await RunAsync(swarm[1], "restore", Model, $"{home}/link", "--from", disk)).Failed(1, "not-writable");
        Assert.Empty(Directory.GetFileSystemEntries(swarm.At("victim")));
        File.SetUnixFileMode(CreateFolder(swarm, "read-only", User), (UnixFileMode)0b101_101_101);
        (await RunAsync(swarm[1], "restore", Model, swarm.At("read-only"), "--from", disk)).Failed(1, "not-writable");
    }

    private static long CountBytes(TmpfsVolume volume) => Posix.GetSpace(volume.Folder) is var (total, free)
        ? total - free : 0;

    private static void AssertOwnedByUser(string folder) => Assert.All(
        Directory.GetFileSystemEntries(folder, "*", SearchOption.AllDirectories).Append(folder),
        path => Assert.Equal(User, FileOwner.GetUserId(path)));

    private static string CreateFolder(Swarm swarm, string name, uint owner)
    {
        File.SetUnixFileMode(swarm.At(), (UnixFileMode)0b111_101_101);
        var path = Directory.CreateDirectory(swarm.At(name)).FullName;
        FileOwner.Change(path, 0, owner);
        return path;
    }

    private static Task<RunResult> RunAsync(DaemonProcess node, params string[] command) => RunResult.RunAsync(
        "env", [$"SUDO_UID={User}", ProgramUnderTest.Path, "--state", node.State, "--json", .. command]);

    private async Task<string> AddAsync(string name)
    {
        var folder = _swarm.At(name);
        ModelFolder.Write(folder, "a.bin", 2 * ModelFolder.MiB + 5, name.Length);
        ModelFolder.Write(folder, "sub/b.bin", 100, seed: 1);
        ModelFolder.Write(folder, "empty.txt", 0, seed: 1);
        await _swarm.AddAsync(0, folder, name);
        return folder;
    }
}
