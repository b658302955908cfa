using WeightSwarm.Core.Common.Values;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Rot in the files that a restore needs besides the weights.</summary>
public sealed class DamagedMetadataTests
{
    private const string Model = LabUnderTest.Model, Template = LabUnderTest.Template;

    [Fact]
    public async Task Rot_IsRepairedFromAPeerOrTheOtherCopy_AndOtherwiseFailsEveryVerifier()
    {
        await using var lab = await LabUnderTest.StartAsync(nodes: 2);
        var (swarm, node, disk) = (lab.Swarm, lab.Swarm[1], lab.Swarm.GetDonation(1));
        await lab.ReleaseAsync((LabUnderTest.Weights, 300_000), (Template, 100));
        var main = await lab.ReleaseAsync((Template, 70));
        await swarm.WaitUntilHeldAsync(node, Model);
        string[] Find(string pattern) => Directory.GetFiles(disk, pattern, SearchOption.AllDirectories);
        await swarm.UntilAsync(
            () => Task.FromResult(Find("attached-*").Length == 3 && Find("commit-proof.pb").Length == 1),
            "the small files to reach the disk");
        string[] onDisk =
            [.. Find("attached-*"), .. Find("commit-proof.pb"), .. Find("manifest.pb"), .. Find("model.torrent")];
        var intact = onDisk.ToDictionary(path => path, File.ReadAllBytes);
        string InState(string path) =>
            Path.Combine(node.State, ContentAddressedStore.GetRelativePath(Hash256.Compute(intact[path])));
        bool IsIntact() => onDisk.All(path => BoundedFileReader.HasContent(path, intact[path])
            && BoundedFileReader.HasContent(InState(path), intact[path]));

        Rot([.. onDisk, .. onDisk.Select(InState)]);
        await swarm.UntilAsync(() => Task.FromResult(IsIntact()), "the scrub to have the files fetched from the peer");

        await swarm[0].StopAsync();
        await node.StopAsync();
        Rot(onDisk.Select(InState));
        await node.RestartAsync();
        await swarm.WaitUntilHeldAsync(node, Model);
        await lab.AssertRestoresAllAsync(node);
        Rot(onDisk);
        await node.AskAsync("verify");
        Assert.True(IsIntact());
        var drilled = await node.AskAsync("restore", "--drill");
        Assert.Equal(main.Commit, drilled.GetProperty("model").GetProperty("revision").GetString());

        await node.StopAsync();
        var template = Find($"attached-{Hash256.Compute(main.Read(Template))}.bin").Single();
        Rot([template, InState(template)]);
        await node.RestartAsync();
        await swarm.WaitUntilHeldAsync(node, Model);
        var verified = await node.RunAsync("verify", Model);
        Assert.Equal(6, verified.ExitCode);
        Assert.Contains(Template, verified.Output, StringComparison.Ordinal);
        Assert.Equal(6, (await node.RunAsync("ls", "--verify", "--from", disk)).ExitCode);
        (await node.RunAsync("restore", "--drill", Model)).Failed(7, "incomplete");
    }

    private static void Rot(IEnumerable<string> paths)
    {
        foreach (var path in paths)
        {
            using var file = SharedFile.OpenWrite(path);
            file.Write("rotten"u8);
        }
    }
}
