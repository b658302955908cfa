using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>
/// Weights shared by several models are stored once on a donor's disk, without endangering any of the models.
/// </summary>
public sealed class DeduplicationTests
{
    private const int MiB = ModelFolder.MiB, WeightBytes = 6 * MiB, Donor = 1;

    [Fact]
    public async Task Reupload_NeedsNoDownloadOrSpace_AndSurvivesPartialRelease()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        await swarm.DonateAsync(Donor, "11MB");
        await AddAndReplicateAsync(swarm, 1);
        await AddAndReplicateAsync(swarm, 2);
        Assert.Equal([2, 2], GetWeightFiles(swarm, Donor).Select(path => FileMetadata.Read(path)!.Links));
        await swarm.UntilAsync(
            async () => await GetUsedBytesAsync(swarm, Donor) < WeightBytes + MiB, "the file to be counted once");
        Assert.InRange(await swarm[Donor].GetReceivedBytesAsync(), 0, WeightBytes * 3 / 2);

        await swarm[0].KillAsync();
        await swarm[Donor].AskAsync("restore", "org/m2", swarm.At("back"));
        ModelFolder.AssertSame(swarm.At("m2"), swarm.At("back"));

        // The deadline forces slices of both models to be released. Those still advertised must be intact.
        await swarm[Donor].AskAsync("donate", "5MB", swarm.GetDonation(Donor), "--deadline", "1s");
        await swarm.UntilAsync(async () => await GetUsedBytesAsync(swarm, Donor) <= 5_000_000, "the space to be freed");
        await swarm[Donor].AskAsync("verify");

        // The planner must not take back the trash that the smaller quota is about to erase.
        var released = swarm[Donor].Log.Split('\n')
            .Where(line => line.Contains("to the trash", StringComparison.Ordinal))
            .Select(line => line.Split("] ")[1].Split(" to the trash")[0]).ToList();
        Assert.NotEmpty(released);
        Assert.True(released.Distinct().Count() == released.Count, swarm[Donor].Log);
    }

    [Fact]
    public async Task RevisionWithAnotherFormat_GoesToTheHolder_ThatHasRoomOnlyForTheNewFile()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2, slice: "2MiB", timings: "real");
        await swarm.DonateAsync(Donor, "12MB");
        await swarm.AddAsync(0, CreateModel(swarm, 1), "org/m", "--revision", "r1");
        await swarm.WaitForCopiesAsync(swarm[2], "org/m@r1", 2);
        await swarm.DonateAsync(2, "1GB");

        ModelFolder.Write(CreateModel(swarm, 2), "small.bin", MiB / 2, seed: 8);
        await swarm.AddAsync(0, swarm.At("m2"), "org/m", "--revision", "r2");
        await swarm.WaitForCopiesAsync(swarm[Donor], "org/m@r2", 2);

        Assert.Equal([2, 2], GetWeightFiles(swarm, Donor).Select(path => FileMetadata.Read(path)!.Links));
        Assert.InRange(await swarm[Donor].GetReceivedBytesAsync(), 0, WeightBytes * 3 / 2);
    }

    [Fact]
    public async Task SharedWeights_MoveToADonationThatFitsThemOnce()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        await swarm.DonateAsync(Donor, "100MB");
        foreach (var model in (int[])[1, 2, 3]) await AddAndReplicateAsync(swarm, model);
        var all = await Swarm.CountSlicesAsync(swarm[Donor]);
        await swarm[0].KillAsync();

        await swarm[Donor].AskAsync("donate", "9MB", swarm.At("new"));
        await swarm[Donor].AskAsync("donate", "0", swarm.GetDonation(Donor));
        await swarm.UntilAsync(
            async () => (await swarm[Donor].AskAsync("donations")).GetProperty("donations").GetArrayLength() == 1,
            "the old folder to be given back");
        Assert.Equal(all, await Swarm.CountSlicesAsync(swarm[Donor]));
        await swarm[Donor].AskAsync("verify");
    }

    [Fact]
    public async Task SharedFile_ShrinksToTheSliceStillHeld()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1, slice: "2MiB");
        var source = Path.Combine(CreateModel(swarm, 2), "weights2.bin");
        // Damage.Flip cannot restore nanoseconds, and a file with another time would lose all of its slices.
        File.SetLastWriteTimeUtc(source, DateTime.UnixEpoch.AddDays(1));
        await swarm.AddAsync(0, CreateModel(swarm, 1), "org/m1");
        await swarm.AddAsync(0, swarm.At("m2"), "org/m2");
        foreach (var model in (int[])[1, 2]) await swarm.WaitForCopiesAsync(swarm[Donor], $"org/m{model}", 1);
        await swarm.DonateAsync(Donor, "100MB");
        foreach (var model in (string[])["org/m1", "org/m2"])
        {
            await swarm[Donor].AskAsync("pin", model);
            await swarm.WaitForCopiesAsync(swarm[Donor], model, 2);
            await swarm[Donor].AskAsync("unpin", model);
        }
        Assert.Equal([2, 2], GetWeightFiles(swarm, Donor).Select(path => FileMetadata.Read(path)!.Links));
        // The donor cannot hand over the slice that the other node loses.
        Damage.Flip(source, 3 * MiB);
        await swarm[0].RunAsync("verify", "org/m2");

        await swarm[Donor].AskAsync("unshare", "org/m1");
        await swarm[Donor].AskAsync("donate", "3MB", swarm.GetDonation(Donor));
        await swarm.UntilAsync(
            async () => await GetUsedBytesAsync(swarm, Donor) < 3 * MiB, "the trash to be emptied",
            timeout: TimeSpan.FromMinutes(3));
        Assert.Equal(1, await Swarm.CountSlicesAsync(swarm[Donor]));
        await swarm[Donor].AskAsync("verify");
    }

    [Fact]
    public async Task BadBlock_IsWithdrawnFromEveryModel_CountsOnce_AndOneSourceRepairsAll()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        await swarm.DonateAsync(Donor, "100MB");
        foreach (var model in (int[])[1, 2, 3]) await AddAndReplicateAsync(swarm, model);
        var all = await Swarm.CountSlicesAsync(swarm[Donor]);
        foreach (var model in (int[])[1, 2, 3]) await swarm[0].AskAsync("unshare", $"org/m{model}");

        Damage.Flip(GetWeightFiles(swarm, Donor)[0], 3 * MiB);
        await swarm[Donor].RunAsync("verify", "org/m1");
        Assert.Equal(all - 3, await Swarm.CountSlicesAsync(swarm[Donor]));
        await swarm.UntilAsync(
            () => Task.FromResult(swarm[Donor].Log.Split("has 1 bad pieces").Length > 3),
            "each model to verify its slice");

        await swarm.AddAsync(0, swarm.At("m2"), "org/m2");
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[Donor]) == all, "all slices to be repaired");
        await swarm[Donor].AskAsync("verify");
        Assert.DoesNotContain("Draining the donation", swarm[Donor].Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task DuplicateFiles_AreDeduplicated_ButNotWhileOneIsCorrupt()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        await swarm.DonateAsync(Donor, "100MB");
        await AddAndReplicateAsync(swarm, 1);
        await AddAndReplicateAsync(swarm, 2);
        var files = GetWeightFiles(swarm, Donor);
        int CountInLog(string text) => swarm[Donor].Log.Split("-- start")[^1].Split(text).Length - 1;
        bool HaveBothCompared() => CountInLog("were not deduplicated: their contents differ") >= 2;

        // The scrub may repair the file before both models have compared it. In that case, corrupt it again.
        for (var round = 0; round < 3 && !HaveBothCompared(); round++)
        {
            // An audit would find the corruption at once.
            await swarm[0].SignalAsync("STOP");
            await swarm[Donor].KillAsync();
            var quarantine = DonationStructure.GetQuarantineFolder(swarm.GetDonation(Donor));
            if (Directory.Exists(quarantine)) Directory.Delete(quarantine, recursive: true);
            File.Delete(files[1]);
            File.Copy(files[0], files[1]);
            Damage.Flip(files[1], WeightBytes - 1);
            await swarm[Donor].RestartAsync();
            await swarm.UntilAsync(
                () => Task.FromResult(HaveBothCompared() || CountInLog("is withdrawn") > 0),
                "both comparisons, or a withdrawal");
            await swarm[0].SignalAsync("CONT");
            await swarm.UntilAsync(
                () => Task.FromResult(HaveBothCompared() || CountInLog("been repaired") > 0),
                "both comparisons, or a repair");
        }
        Assert.True(HaveBothCompared(), swarm[Donor].Log);
        Assert.Equal(ModelFolder.ComputeSha256(swarm.At("m1", "weights1.bin")), ModelFolder.ComputeSha256(files[0]));

        await swarm[Donor].RunAsync("verify");
        await swarm.UntilAsync(
            async () => FileMetadata.Read(files[1])!.Links == 2 && await GetUsedBytesAsync(swarm, Donor) < WeightBytes +
            2 * MiB,
            "the repaired file to be stored once");
        await swarm[Donor].AskAsync("verify");
    }

    [Fact]
    public async Task HubRevision_WithUnchangedWeights_NeedsNoSpaceOrDownload()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "8MB");
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/m", CreateModel(swarm, 1)));
        await swarm[0].AskAsync("add", "org/m", "--hub", hub.Url);
        var second = new HubRepository("org/m", CreateModel(swarm, 2));
        hub.Add(second);
        await swarm[0].AskAsync("add", "org/m", "--hub", hub.Url);

        Assert.DoesNotContain(hub.Log, line => line.Contains("weights2", StringComparison.Ordinal));
        Assert.Equal([2, 2], GetWeightFiles(swarm, 0).Select(path => FileMetadata.Read(path)!.Links));
        await swarm[0].AskAsync("restore", $"org/m@{second.Commit}", swarm.At("back"));
        ModelFolder.AssertSame(second.Folder, swarm.At("back"));
    }

    [Fact]
    public async Task HubRevision_WithAnotherFormat_CopiesTheOtherFilesFromTheOwnersFolder()
    {
        await using var lab = await LabUnderTest.StartAsync();
        var first = lab.Push(("old.bin", 17 * MiB + 1), ("old.txt", 100), ("edited.txt", 100));
        await lab.Swarm.AddAsync(0, first.Folder, LabUnderTest.Model);

        var second = await lab.ReleaseAsync(("new.bin", MiB), ("edited.txt", 100));

        Assert.DoesNotContain(lab.Hub.Log, line => line.Contains("old.", StringComparison.Ordinal));
        await lab.Swarm[0].AskAsync("restore", $"{LabUnderTest.Model}@{second.Commit}", lab.Swarm.At("back"));
        ModelFolder.AssertSame(second.Folder, lab.Swarm.At("back"));
    }

    /// <summary>
    /// Creates the same weights under a per-model name, after enough small files to shift them into different slices.
    /// </summary>
    private static string CreateModel(Swarm swarm, int model)
    {
        var folder = swarm.At($"m{model}");
        for (var note = 0; note < model; note++) ModelFolder.Write(folder, $"note{note}.txt", 100, seed: model);
        ModelFolder.Write(folder, $"weights{model}.bin", WeightBytes, seed: 7);
        return folder;
    }

    private static async Task AddAndReplicateAsync(Swarm swarm, int model)
    {
        await swarm.AddAsync(0, CreateModel(swarm, model), $"org/m{model}");
        await swarm.WaitForCopiesAsync(swarm[Donor], $"org/m{model}", 2);
    }

    private static string[] GetWeightFiles(Swarm swarm, int node) =>
        Directory.GetFiles(swarm.GetDonation(node), "weights?.bin", SearchOption.AllDirectories);

    private static async Task<long> GetUsedBytesAsync(Swarm swarm, int node) =>
        (await swarm[node].AskAsync("donations")).GetProperty("donations")[0].GetProperty("used_bytes").GetInt64();
}
