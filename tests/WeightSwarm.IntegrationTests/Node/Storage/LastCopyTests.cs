using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Storage;

/// <summary>A last copy survives although a disk, a pool or another node gives misleading facts.</summary>
public sealed class LastCopyTests
{
    private const string Model = "org/model";
    private const int MiB = ModelFolder.MiB;
    private const StringComparison Ordinal = StringComparison.Ordinal;

    [Fact]
    public async Task Drain_ToOneNodeWithACorruptPiece_WaitsForItsRepair()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 3, slice: "64MiB");
        for (var node = 1; node <= 2; node++) await swarm.DonateAsync(node, "99MB");
        var original = await GiveAwayAsync(swarm, Model, 40 * MiB, copies: 3);
        await swarm[0].AskAsync("network", "set", "--copies", "1");
        var rotten = FindWeights(swarm.GetDonation(2));
        await using (var file = SharedFile.OpenWrite(rotten))
        {
            file.Position = 17 * MiB;
            await file.WriteAsync(new byte[16]);
        }

        await swarm[1].AskAsync("drain", "--yes");
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == 0, "the drain", Model);

        Assert.Equal(ModelFolder.ComputeSha256(original), ModelFolder.ComputeSha256(rotten));
    }

    [Fact]
    public async Task VolumeThatStaysFull_GivesUpWhatOneNodeProves_AndAsksAboutTheRest()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        using var volume = new TmpfsVolume(200 * MiB);
        await swarm[1].AskAsync("donate", "50MB", volume.At("donation"));
        var original = await GiveAwayAsync(swarm, Model, 3 * MiB, copies: 2);
        var (stored, last) = (FindWeights(volume.Folder), await Swarm.CountSlicesAsync(swarm[1]));
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("shared"), seed: 7, shards: 1, MiB), "org/shared");
        await swarm.WaitForCopiesAsync(swarm[1], "org/shared", 2);

        var drive = new DriveInfo(volume.Folder);
        await File.WriteAllBytesAsync(volume.At("owners.bin"), new byte[drive.AvailableFreeSpace - MiB]);
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == last && drive.AvailableFreeSpace >= 2 * MiB,
            "the shared model to go");

        Assert.Equal(ModelFolder.ComputeSha256(original), ModelFolder.ComputeSha256(stored));
        var remedy = (await ListProblemsAsync(swarm[1])).Single(text => text.Contains("--now`", Ordinal));
        Assert.Contains($"last copy of {Model}@", remedy, Ordinal);
        await swarm[1].AskAsync([.. remedy.Split('`')[1].Split(' ')[1..], "--yes"]);
        await swarm.UntilAsync(
            async () => !(await ListProblemsAsync(swarm[1])).Contains("disk-full"), "the problem to clear");
    }

    [Theory]
    [InlineData("pool", "disk")]
    [InlineData("disk", "pool")]
    public async Task Move_BetweenAPoolAndItsOwnDisk_KeepsTheOnlyCopy(string from, string to)
    {
        Prerequisites.RequireTool("mergerfs");
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        using var volume = new TmpfsVolume(200 * MiB);
        // Only the models are pooled, so that each donated folder keeps its marker.
        await swarm[1].AskAsync("donate", "1MB", volume.At("pool"));
        await swarm[1].AskAsync("donate", "1MB", volume.At("disk"));
        var disks = $"{Directory.CreateDirectory(volume.At("first")).FullName}:{volume.At("disk", "models")}";
        const string Options = "allow_other,use_ino,category.create=ff,minfreespace=1M";
        (await RunResult.RunAsync("mergerfs", ["-o", Options, disks, volume.At("pool", "models")])).Succeeded();
        try
        {
            await swarm[1].AskAsync("donate", "50MB", volume.At(from));
            var original = await GiveAwayAsync(swarm, Model, 3 * MiB, copies: 2);

            await swarm[1].AskAsync("donate", "50MB", volume.At(to));
            await swarm[1].AskAsync("donate", "0", volume.At(from));
            await swarm.UntilAsync(
                async () => (await ListProblemsAsync(swarm[1])).Exists(text => text.Contains("same files", Ordinal)),
                "the refusal");

            await swarm[1].AskAsync("restore", Model, swarm.At("restored"));
            ModelFolder.AssertSame(Path.GetDirectoryName(original)!, swarm.At("restored"));
        }
        finally
        {
            await swarm[1].KillAsync();
            await RunResult.RunAsync("umount", ["--lazy", volume.At("pool", "models")]);
        }
    }

    /// <summary>Has the other nodes copy a model, which the founder then stops sharing. Returns its file.</summary>
    private static async Task<string> GiveAwayAsync(Swarm swarm, string name, int bytes, int copies)
    {
        ModelFolder.Write(swarm.At("model"), "weights.bin", bytes, seed: 1);
        await swarm.AddAsync(0, swarm.At("model"), name);
        await swarm.WaitForCopiesAsync(swarm[0], name, copies);
        await swarm[0].AskAsync("unshare", name);
        return swarm.At("model", "weights.bin");
    }

    private static string FindWeights(string folder) =>
        Directory.GetFiles(folder, "weights.bin", SearchOption.AllDirectories).Single();

    /// <summary>Returns the values of all fields of a node's problems.</summary>
    private static async Task<List<string>> ListProblemsAsync(DaemonProcess node) =>
    [
        .. (await node.AskAsync("status")).GetProperty("troubles").EnumerateArray()
            .SelectMany(problem => problem.EnumerateObject()).Select(field => field.Value.ToString()),
    ];
}
