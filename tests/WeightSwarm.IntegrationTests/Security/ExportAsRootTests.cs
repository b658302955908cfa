using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Security;

/// <summary><c>sudo export</c> into the folders of other users.</summary>
public sealed class ExportAsRootTests(LoneDonor donor) : IClassFixture<LoneDonor>
{
    private const uint User = 65534, Other = 65533;

    private readonly Swarm _swarm = donor.Swarm;

    [NamespaceFact]
    public async Task UserSymlinks_AreFollowedOnlyWhereUserCanWrite()
    {
        await AddAsync(_swarm.At("links-model"), "org/links", seed: 1);
        var home = CreateFolder("home", User);
        foreach (var owner in new uint[] { 0, Other })
        {
            var victim = CreateFolder($"victim{owner}", owner);
            foreach (var link in new[] { "store", "store/org", "store/org/links" })
            {
                var place = Path.Combine(home, $"{owner}-{link.Length}");
                Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(place, link))!);
                Directory.CreateSymbolicLink(Path.Combine(place, link), victim);
                (await RunResult.RunAsync("chown", ["-hR", $"{User}", place])).Succeeded();

                var result = await ExportAsync("org/links", Path.Combine(place, "store"));

                Assert.NotEqual(0, result.ExitCode);
                Assert.Contains($"user {User} has no access", result.Error, StringComparison.Ordinal);
                Assert.Empty(Directory.GetFileSystemEntries(victim));
            }
        }

        var disk = CreateFolder("disk", User);
        Directory.CreateSymbolicLink(Path.Combine(home, "models"), "../disk");
        (await ExportAsync("org/links", Path.Combine(home, "models"))).Succeeded();
        AssertExported(_swarm.At("links-model"), disk, "org/links");
    }

    [NamespaceFact]
    public async Task OtherUsersModel_IsCopied_AndOwnedBySudoUser()
    {
        var model = await AddAsync(CreateFolder("third-model", Other), "org/third", seed: 2);
        FileOwner.Change(model, 0, Other);

        (await ExportAsync("org/third", _swarm.At("new", "store"), "--copy")).Succeeded();

        Assert.Equal(User, FileOwner.GetUserId(_swarm.At("new")));
        AssertExported(_swarm.At("third-model"), _swarm.At("new", "store"), "org/third");
        Assert.Equal((Other, 1), (FileOwner.GetUserId(model), FileMetadata.Read(model)!.Links));
    }

    [BtrfsFact]
    public async Task OnBtrfs_FilesAreReflinked_AndEditsStayInTheExport()
    {
        using var volume = new BtrfsVolume(256L << 20);
        var model = await AddAsync(volume.At("all", "model"), "org/reflink", seed: 3);
        var hash = ModelFolder.ComputeSha256(model);

        var exported = (await ExportAsync("org/reflink", volume.At("all", "store"))).Succeeded().Json;

        Assert.Equal((1, 0), (exported.GetProperty("linked").GetInt32(), exported.GetProperty("copied").GetInt32()));
        Damage.Invert(volume.At("all", "store", "org/reflink/w.bin"));
        Assert.Equal(hash, ModelFolder.ComputeSha256(model));
        await _swarm[0].AskAsync("unshare", "org/reflink");
    }

    private static void AssertExported(string original, string store, string name)
    {
        ModelFolder.AssertSame(original, Path.Combine(store, name));
        Assert.All(
            Directory.GetFileSystemEntries(store, "*", SearchOption.AllDirectories),
            path => Assert.Equal(User, FileOwner.GetUserId(path)));
    }

    private string CreateFolder(string name, uint owner)
    {
        File.SetUnixFileMode(_swarm.At(), (UnixFileMode)0b111_101_101);
        var path = Directory.CreateDirectory(_swarm.At(name)).FullName;
        FileOwner.Change(path, 0, owner);
        return path;
    }

    private async Task<string> AddAsync(string folder, string name, int seed)
    {
        var file = ModelFolder.Write(folder, "w.bin", 2 * ModelFolder.MiB, seed);
        await _swarm.AddAsync(0, folder, name);
        return file;
    }

    private Task<RunResult> ExportAsync(string model, string folder, params string[] more) => RunResult.RunAsync(
        "env", [
            $"SUDO_UID={User}", ProgramUnderTest.Path, "--state", _swarm[0].State, "--json", "export", model, "--to",
            "lmstudio", folder, .. more,
        ]);
}
