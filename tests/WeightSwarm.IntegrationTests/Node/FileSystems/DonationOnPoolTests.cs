using WeightSwarm.IntegrationTests.Cli.Remedies;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>A donated folder on a real mergerfs pool whose disks fill up, come late or die.</summary>
public sealed class DonationOnPoolTests
{
    private const string Model = "org/model", Weights = "weights.bin";
    private const int MiB = ModelFolder.MiB;

    [NamespaceFact]
    public Task Fetch_ThatOutgrowsADisk_StoresOneFilePerSlice() => FetchOntoBothDisksAsync("1MiB", "slice-*");

    [NamespaceFact]
    public Task Fetch_OfAFileThatOutgrowsADisk_MovesIt() => FetchOntoBothDisksAsync("64MiB", Weights);

    [NamespaceFact]
    public async Task Download_ThatOutgrowsADisk_ContinuesOnTheNext()
    {
        await using var pool = new MergerfsPool(20 * MiB);
        await using var swarm = await StartAsync(pool, nodes: 1);
        ModelFolder.Write(pool.First.Folder, "photos", 16 * MiB, seed: 2);

        await DownloadAsync(swarm);

        Assert.Single(Find(pool.Second, Weights));
        await AssertRestoresAsync(swarm);
    }

    [NamespaceFact]
    public async Task LateDisk_WithTheOnlyWholeCopy_IsNotHidden_EvenAfterATakeOver()
    {
        await using var pool = new MergerfsPool(20 * MiB);
        await using var swarm = await StartAsync(pool, nodes: 2);
        await DownloadAsync(swarm);
        await swarm.FetchFragmentAsync(1, "4MB", Model, slices: 2);

        await RestartWithoutAsync(swarm, pool, Weights);
        await swarm.UntilAsync(async () => await LacksFilesAsync(swarm), "files-missing");
        await TakeOverAsync(swarm, pool);
        Assert.Equal(6, (await swarm[0].RunAsync("verify")).ExitCode);

        Assert.True(await LacksFilesAsync(swarm));
        Assert.Empty(Find(pool.First, Weights));
        await swarm[0].KillAsync();
        await pool.MountAsync();
        await swarm[0].RestartAsync();
        await swarm[1].KillAsync();
        await AssertRestoresAsync(swarm);
    }

    [NamespaceFact]
    public async Task DeadDisk_IsReplacedAfterATakeOver_IfAnotherNodeHasItsSlices()
    {
        await using var pool = new MergerfsPool(20 * MiB);
        await using var swarm = await StartAsync(pool, nodes: 2);
        await FetchAsync(swarm);
        var slices = Find(pool.First, "slice-*").Length;

        await RestartWithoutAsync(swarm, pool, "slice-00003");
        await TakeOverAsync(swarm, pool);

        await swarm.UntilAsync(
            async () => Find(pool.First, "slice-*").Length == slices && !await LacksFilesAsync(swarm), "the repair");
        await swarm.WaitUntilHeldAsync(swarm[0], Model);
        await swarm[1].KillAsync();
        await AssertRestoresAsync(swarm);
    }

    private static async Task FetchOntoBothDisksAsync(string slice, string expected)
    {
        await using var pool = new MergerfsPool(20 * MiB);
        await using var swarm = await StartAsync(pool, nodes: 2, slice);
        ModelFolder.Write(pool.First.Folder, "photos", 16 * MiB, seed: 2);

        await FetchAsync(swarm);

        Assert.NotEmpty(Find(pool.Second, expected));
        await swarm[1].KillAsync();
        await AssertRestoresAsync(swarm);
        await swarm[0].AskAsync("export", Model, swarm.At("cache"), "--to", "hf-cache", "--copy");
        Assert.Equal(
            ModelFolder.ComputeSha256(swarm.At("model", Weights)),
            ModelFolder.ComputeSha256(Directory.GetFiles(swarm.At("cache"), Weights, SearchOption.AllDirectories)[0]));
    }

    private static async Task<Swarm> StartAsync(MergerfsPool pool, int nodes, string slice = "1MiB")
    {
        await pool.MountAsync();
        var swarm = await Swarm.StartAsync(nodes: nodes, copies: nodes, slice: slice);
        await swarm[0].AskAsync("donate", "15MB", Path.Combine(pool.Folder, "donation"));
        ModelFolder.Write(swarm.At("model"), Weights, 8 * MiB, seed: 1);
        return swarm;
    }

    /// <summary>Stores the model in whole files, as earlier versions stored all models on pools.</summary>
    private static async Task DownloadAsync(Swarm swarm)
    {
        await using var hub = await HubUnderTest.StartAsync();
        hub.Add(new HubRepository(Model, swarm.At("model")));
        await swarm[0].AskAsync("add", Model, "--hub", hub.Url);
    }

    private static async Task FetchAsync(Swarm swarm)
    {
        await swarm[0].AskAsync("network", "curator", "add", swarm[1].Id);
        await swarm[1].WaitUntilCuratorAsync();
        await swarm.AddAsync(1, swarm.At("model"), Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
    }

    /// <summary>Moves a file to the second disk, as a balancer does, and starts without that disk.</summary>
    private static async Task RestartWithoutAsync(Swarm swarm, MergerfsPool pool, string name)
    {
        await swarm[0].TerminateAsync(TimeSpan.FromSeconds(60));
        var file = Find(pool.First, name).Single();
        var moved = pool.Second.At(Path.GetRelativePath(pool.First.Folder, file));
        Directory.CreateDirectory(Path.GetDirectoryName(moved)!);
        File.Move(file, moved);
        await pool.MountAsync(isSecondLate: true);
        await swarm[0].RestartAsync();
        await swarm.WaitForPeersAsync(swarm[0], 1);
    }

    private static async Task TakeOverAsync(Swarm swarm, MergerfsPool pool) =>
        await swarm[0].AskAsync("donate", "15MB", Path.Combine(pool.Folder, "donation"), "--take-over");

    private static async Task<bool> LacksFilesAsync(Swarm swarm) =>
        ReportedProblem.ReadAll(await swarm[0].AskAsync("status")).Any(problem => problem.Name == "files-missing");

    private static async Task AssertRestoresAsync(Swarm swarm)
    {
        await swarm[0].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("model"), swarm.At("restored"));
    }

    private static string[] Find(TmpfsVolume disk, string name) =>
        Directory.GetFileSystemEntries(disk.Folder, name, SearchOption.AllDirectories);
}
