using System.Text.Json;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Commits in a network of released and current daemons.</summary>
[Trait("runs", ReleasedProgram.Stage)]
public sealed class LatestReleaseTests
{
    private const string Version05 = "f7dce066";

    // An entry has room for about 100.
    private const int ManyCommits = 120;

    [Fact]
    public async Task Release_SeesOneWholeModel_WhateverIsAttachedToIt()
    {
        await using var lab = await LabUnderTest.StartAsync();
        var first = await lab.ReleaseAsync((LabUnderTest.Weights, 50_000), (LabUnderTest.Template, 100));
        await lab.ReleaseAsync((LabUnderTest.Template, 100));
        await lab.Swarm.AddNodesAsync(1, new() { Program = ReleasedProgram.Find("7fb6795e") });
        var old = lab.Swarm[1];
        await lab.Swarm.JoinAsync([old]);
        await lab.WaitForMainAsync(old, first);

        await lab.Swarm.DonateAsync(1, "50MB");
        await old.AskAsync("pin", LabUnderTest.Model);
        await lab.Swarm.UntilAsync(
            async () => (await lab.Swarm[0].RunAsync("show", LabUnderTest.Model)).Output
                .Contains("1 node older than 0.5", StringComparison.Ordinal),
            "the warning about the older holder");
        Assert.Single(await old.ListAsync("name"));
        foreach (var (node, commit) in new[] { (old, first), (lab.Swarm[0], lab.Commits[^1]) })
        {
            var folder = lab.Swarm.At($"from-{node.Id}");
            (await ReleasedProgram.RunAsync("7fb6795e", node, "restore", LabUnderTest.Model, folder)).Succeeded();
            ModelFolder.AssertSame(commit.Folder, folder);
        }
    }

    [Fact]
    public async Task Version05_RestoresTheNewestCommit_AlsoOfMoreThanAnEntryHolds()
    {
        await using var lab = await LabUnderTest.StartAsync();
        await lab.ReleaseAsync((LabUnderTest.Weights, 50_000), (LabUnderTest.Template, 100));
        await lab.Swarm.AddNodesAsync(1, new() { Program = ReleasedProgram.Find(Version05) });
        var (founder, old) = (lab.Swarm[0], lab.Swarm[1]);
        await lab.Swarm.JoinAsync([old]);

        foreach (var count in new[] { 2, ManyCommits })
        {
            while (lab.Commits.Count < count) await lab.ReleaseAsync((LabUnderTest.Template, 100));

            await lab.WaitForMainAsync(old, lab.Commits[^1]);
            var folder = lab.Swarm.At($"newest-of-{count}");
            (await ReleasedProgram.RunAsync(Version05, old, "restore", LabUnderTest.Model, folder)).Succeeded();
            ModelFolder.AssertSame(lab.Commits[^1].Folder, folder);
        }

        Assert.Single(await old.ListAsync("name"));
        Assert.InRange(await CountCommitsAsync(old), 2, ManyCommits - 1);
        Assert.Equal(ManyCommits, await CountCommitsAsync(founder));
        await AssertNobodyIsPenalisedAsync(lab.Swarm);
    }

    [Fact]
    public async Task CurrentNode_KeepsTheCommitsOfAVersion05Founder()
    {
        await using var lab = await LabUnderTest.StartAsync(start: new() { Program = ReleasedProgram.Find(Version05) });
        await lab.Swarm.AddNodesAsync(1);
        var (founder, current) = (lab.Swarm[0], lab.Swarm[1]);
        await founder.AskAsync("network", "set", "--copies", "2");
        await lab.ReleaseAsync((LabUnderTest.Weights, 50_000), (LabUnderTest.Template, 100));
        await lab.ReleaseAsync((LabUnderTest.Template, 100));
        await lab.Swarm.JoinAsync([current]);
        var disk = Directory.CreateDirectory(lab.Swarm.At("disk")).FullName;
        await current.AskAsync("donate", "50MB", disk);
        await lab.Swarm.WaitUntilHeldAsync(current, LabUnderTest.Model);

        await lab.ReleaseAsync((LabUnderTest.Template, 100));

        foreach (var commit in lab.Commits)
        {
            string[] restore =
                ["restore", $"{LabUnderTest.Model}@{commit.Commit}", lab.Swarm.At(commit.Commit), "--from", disk];
            await lab.Swarm.UntilAsync(
                async () => await current.RunAsync(restore) is { ExitCode: 0 } restored
                    && restored.Json.GetProperty("proof").ValueKind == JsonValueKind.Object,
                $"{commit.Commit} and its proof to reach the disk");
        }
        await AssertNobodyIsPenalisedAsync(lab.Swarm);
        await founder.KillAsync();
        await lab.AssertRestoresAllAsync(current);
        await lab.AssertRestoresAllAsync(current, "--from", disk);
    }

    private static async Task<int> CountCommitsAsync(DaemonProcess node) =>
        (await node.AskAsync("show", LabUnderTest.Model)).GetProperty("commits").GetArrayLength();

    private static async Task AssertNobodyIsPenalisedAsync(Swarm swarm)
    {
        foreach (var node in swarm.Nodes)
        {
            var peers = await node.AskAsync("peers");
            Assert.Empty(peers.GetProperty("bans").EnumerateArray());
            Assert.All(
                peers.GetProperty("peers").EnumerateArray(),
                peer => Assert.True(peer.GetProperty("score").GetInt32() >= 0, peer.ToString()));
        }
    }
}
