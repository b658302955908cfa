using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Commits that change only small files belong to the model that has their weights.</summary>
public sealed class AttachedCommitTests
{
    private const string Model = LabUnderTest.Model, Weights = LabUnderTest.Weights, Template = LabUnderTest.Template;

    [Fact]
    public async Task SmallCommits_AreOneModel_AndRestoreFromAHolder_ItsDisk_AShelf_AndItsNextOwner()
    {
        await using var lab = await LabUnderTest.StartAsync(nodes: 2);
        var (swarm, friend, disk) = (lab.Swarm, lab.Swarm[1], lab.Swarm.GetDonation(1));
        await ReleaseHistoryAsync(lab);
        await swarm.WaitUntilHeldAsync(friend, Model);
        // Two manifests, two proofs, two templates, the tokenizer and the script.
        await swarm.UntilAsync(
            () => Task.FromResult(Directory.GetFiles(disk, "attached-*", SearchOption.AllDirectories).Length == 8),
            "the commits to reach the disk");
        await swarm[0].KillAsync();

        Assert.Single(await friend.ListAsync("name"));
        var shown = await friend.AskAsync("show", Model);
        Assert.Equal(
            lab.Commits.Select(commit => commit.Commit),
            shown.GetProperty("commits").EnumerateArray().Select(one => one.GetProperty("revision").GetString()));
        Assert.Contains("contains-code", shown.GetProperty("facts").GetRawText(), StringComparison.Ordinal);
        await lab.AssertRestoresAllAsync(friend);
        await friend.AskAsync("restore", Model, "--archive", swarm.At("shelf"));
        await friend.StopAsync();
        await lab.AssertRestoresAllAsync(friend, "--from", disk);
        await lab.AssertRestoresAllAsync(friend, "--from", swarm.At("shelf"));

        await swarm.AddNodesAsync(1);
        await swarm[2].AskAsync("donate", "50MB", disk, "--take-over");
        await swarm.WaitUntilHeldAsync(swarm[2], Model);
        await lab.AssertRestoresAllAsync(swarm[2]);
    }

    [Fact]
    public async Task Commits_AreServedByAGatewayAndSiteThatStoreNoWeights_AndMirrored()
    {
        await using var lab = await LabUnderTest.StartAsync();
        await using var mirror = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var site = await MirroredSite.StartAsync();
        var (swarm, port) = (lab.Swarm, ExternalProgram.FindFreePort());
        await swarm.AddNodesAsync(1, new DaemonStart { Options = ["--gateway-port", $"{port}"] });
        await swarm.JoinAsync([swarm[1]]);
        await ReleaseHistoryAsync(lab);
        async Task PublishAsync()
        {
            await lab.WaitForMainAsync(swarm[1], lab.Commits[^1]);
            await swarm[1].AskAsync("publish", swarm.At("site"), "--seeder", $"127.0.0.1:{swarm[0].TorrentPort}");
            site.Serve(swarm.At("site"));
        }

        await lab.WaitForMainAsync(swarm[1], lab.Commits[^1]);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}/{Model}/resolve/") };
        foreach (var commit in lab.Commits)
            foreach (var path in commit.Paths)
                Assert.Equal(commit.Read(path), await client.GetByteArrayAsync($"{commit.Commit}/{path}"));
        Assert.Equal(lab.Commits[^1].Read(Template), await client.GetByteArrayAsync($"main/{Template}"));

        await PublishAsync();
        await lab.AssertRestoresAllAsync(swarm[1], "--from", site.Url);
        await mirror.DonateAsync(0, "50MB");
        await mirror[0].AskAsync("follow", site.Url);
        await lab.WaitForMainAsync(mirror[0], lab.Commits[^1]);
        await lab.ReleaseAsync((Template, 10));
        await PublishAsync();
        await lab.WaitForMainAsync(mirror[0], lab.Commits[^1]);
        await lab.AssertRestoresAllAsync(mirror[0]);

        (await swarm[0].RunAsync("withdraw", $"{Model}@{lab.Commits[0].Commit}")).Failed(2, "ambiguous", "4 commits");
        await swarm[0].AskAsync("withdraw", Model);
        await swarm.UntilAsync(async () => (await swarm[1].ListAsync("name")).Length == 0, "the withdrawal");
        await swarm[1].AskAsync("publish", swarm.At("site"));
        Assert.Empty(Directory.GetFiles(swarm.At("site"), "attached-*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task SiteWithoutTheNewestSmallFiles_GivesTheLatestCommitThatItHas()
    {
        await using var lab = await LabUnderTest.StartAsync();
        await using var site = await MirroredSite.StartAsync();
        var swarm = lab.Swarm;
        await ReleaseHistoryAsync(lab);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 1);
        await swarm[0].AskAsync("publish", swarm.At("site"), "--seeder", $"127.0.0.1:{swarm[0].TorrentPort}");
        var lost = CommitAttachment.GetFileName(Hash256.Compute(lab.Commits[2].Read(Template)));
        File.Delete(Assert.Single(Directory.GetFiles(swarm.At("site"), lost, SearchOption.AllDirectories)));
        site.Serve(swarm.At("site"));

        var restored = await swarm[0].AskAsync("restore", Model, swarm.At("restored"), "--from", site.Url);

        ModelFolder.AssertSame(lab.Commits[1].Folder, swarm.At("restored"));
        Assert.Contains("small files of the newest commit", $"{restored}", StringComparison.Ordinal);
        var named = await swarm[0].RunAsync(
            "restore", $"{Model}@{lab.Commits[2].Commit}", swarm.At("named"), "--from", site.Url);
        Assert.Equal(7, named.ExitCode);
    }

    [Fact]
    public async Task SmallCommit_DownloadsOnlyItsChanges_AndItsFolderMakesNoSecondModel()
    {
        await using var lab = await LabUnderTest.StartAsync();
        await ReleaseHistoryAsync(lab);
        var requests = lab.Hub.Log.Count;

        var commit = await lab.ReleaseAsync(("README.md", 50));
        var added = await lab.Swarm.AddAsync(0, commit.Folder, Model);

        Assert.Equal(
            ["README.md"],
            commit.Paths.Where(
                path => lab.Hub.Log.Skip(requests).Any(line => line.Contains(path, StringComparison.Ordinal))));
        Assert.Equal(commit.Commit, added.GetProperty("model").GetProperty("revision").GetString());
        Assert.Single(await lab.Swarm[0].ListAsync("name"));
    }

    [Fact]
    public async Task CuratorsCommit_OfTheFoundersModel_Counts_AndOutlivesTheCurator()
    {
        await using var lab = await LabUnderTest.StartAsync(nodes: 2);
        var (founder, curator) = (lab.Swarm[0], lab.Swarm[1]);
        await lab.ReleaseAsync((Weights, 300_000), (Template, 100));
        await founder.AskAsync("network", "curator", "add", curator.Id);
        await curator.WaitUntilCuratorAsync();
        await lab.Swarm.WaitUntilHeldAsync(curator, Model);

        var commit = lab.Push((Template, 100));
        (await lab.AddAsync(node: 1)).Succeeded();
        await lab.WaitForMainAsync(founder, commit);
        await founder.AskAsync("network", "curator", "remove", curator.Id);

        Assert.Single(await founder.ListAsync("name"));
        await lab.AssertRestoresAllAsync(founder);
    }

    [Fact]
    public async Task AttachedCommit_OfLostWeights_IsDownloadedInFull()
    {
        await using var lab = await LabUnderTest.StartAsync();
        await lab.ReleaseAsync((Weights, 50_000));
        var commit = await lab.ReleaseAsync((Template, 100));
        await lab.Swarm[0].StopAsync();
        File.Delete(Directory.GetFiles(lab.Swarm.GetDonation(0), Weights, SearchOption.AllDirectories).Single());
        await lab.Swarm[0].RestartAsync();
        await lab.Swarm.UntilAsync(
            async () => (await Swarm.GetHealthAsync(lab.Swarm[0], Model)).GetProperty("risk").GetString() == "lost",
            "the loss to be noticed");

        (await lab.AddAsync()).Succeeded();

        await lab.Swarm[0].AssertRestoresAsync(Model, commit.Folder);
    }

    private static async Task ReleaseHistoryAsync(LabUnderTest lab)
    {
        await lab.ReleaseAsync((Weights, 1_500_000), (Template, 100), ("old.txt", 20), ("vocab.txt", 30));
        await lab.ReleaseAsync((Template, 100), ("tokenizer.json", 400_000), ("old.txt", -1));
        await lab.ReleaseAsync((Template, 70), ("code/run.py", 30), ("code/__init__.py", 0));
    }
}
