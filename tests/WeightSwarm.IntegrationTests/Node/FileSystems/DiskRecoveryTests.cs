using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>Donated disks can be recovered without the nodes that filled them.</summary>
public sealed class DiskRecoveryTests
{
    private const string Model = "org/model";
    private const int Slices = 6;

    [Fact]
    public async Task PartialDisks_AreListedAndCombined_WithoutADaemon()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        await swarm.DonateAsync(1, "5MB");
        await swarm.DonateAsync(2, "5MB");
        var original = await AddModelAsync(swarm);
        var (first, second, target) = (swarm.GetDonation(1), swarm.GetDonation(2), swarm.At("out"));
        (await swarm[0].RunAsync("add", first, "--name", "org/other", "--licence", "MIT"))
            .Failed(5, "donated-files", "--from");
        foreach (var node in swarm.Nodes)
        {
            await node.KillAsync();
            Directory.Delete(node.State, recursive: true);
        }

        Assert.Equal("partial", await ListStateAsync(first));
        Assert.Equal("unchecked", await ListStateAsync(first, second));
        Assert.Equal("complete", await ListStateAsync(first, second, "--verify"));
        var partial = (await RunAsync("restore", Model, target, "--from", first)).Failed(7, "incomplete");
        Assert.Matches(@"weights\.bin: bytes \d+-\d+ missing", partial.Error);
        Assert.Equal(6, (await RunAsync("restore", Model, target, "--verify", "--from", first)).ExitCode);
        (await RunAsync("restore", Model, target, "--files", "x", "--from", first)).Failed(3, "no-such-file");
        (await RunAsync("restore", Model, target, "--from", first, second)).Succeeded();
        ModelFolder.AssertSame(original, target);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1000, false)]
    public async Task Add_FileWithZerosAlignedLikeMissingPieces_NeedsForce(int zerosBeforeBoundary, bool needsForce)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var folder = swarm.At("org--model");
        ModelFolder.Write(folder, "weights.bin", Slices * ModelFolder.MiB, seed: 1);
        await using (var file = SharedFile.OpenWrite(Path.Combine(folder, "weights.bin")))
        {
            file.Position = 2 * ModelFolder.MiB - zerosBeforeBoundary;
            await file.WriteAsync(new byte[2 * ModelFolder.MiB]);
        }
        string[] add = ["add", folder, "--name", Model, "--licence", "MIT"];

        if (needsForce) (await swarm[0].RunAsync(add)).Failed(5, "donated-files", "weights.bin", "--force");
        await swarm[0].AskAsync(needsForce ? [.. add, "--force"] : add);
    }

    [Fact]
    public async Task RecoveryMetadata_IsBackfilledAndRepaired_AndAllowsTakeOverWithoutANetwork()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm.DonateAsync(1, "50MB");
        var (original, disk) = (await AddModelAsync(swarm), swarm.GetDonation(1));
        var metadata = Directory.GetDirectories(disk, "recovery", SearchOption.AllDirectories).Single();
        var expected = Directory.GetFiles(metadata).ToDictionary(path => path, ModelFolder.ComputeSha256);
        Task<bool> IsIntact() =>
            Task.FromResult(
                expected.All(file => File.Exists(file.Key) && ModelFolder.ComputeSha256(file.Key) == file.Value));
        await swarm[0].KillAsync();
        await swarm[1].KillAsync();
        Directory.Delete(metadata, recursive: true);
        await swarm[1].RestartAsync();
        await swarm.UntilAsync(IsIntact, "the metadata to be backfilled", Model);
        File.WriteAllText(swarm.At("rotten"), "rotten");
        File.Move(swarm.At("rotten"), Path.Combine(metadata, "model.torrent"), overwrite: true);
        await swarm.UntilAsync(IsIntact, "the metadata to be repaired", Model);

        await swarm.AddNodesAsync(1);
        var successor = swarm[2];
        (await successor.RunAsync("donate", "50MB", disk, "--take-over")).Failed(5, "in-use", swarm[1].Id);
        await swarm[1].KillAsync();
        (await successor.RunAsync("donate", "50MB", disk)).Failed(5, "refused", "--take-over");
        (await successor.RunAsync("donate", "2MB", disk, "--take-over")).Failed(5, "too-small", "8MB");
        await successor.AskAsync("donate", "8MB", disk, "--take-over");
        await swarm.UntilAsync(
            async () => (await successor.AskAsync("donations")).GetProperty("donations")[0]
                .GetProperty("slices_held").GetInt32() == Slices, "the files to be verified", Model);
        await successor.AskAsync("restore", Model, swarm.At("out"));
        ModelFolder.AssertSame(original, swarm.At("out"));
    }

    [Fact]
    public async Task FatDisk_IsRestoredFrom_AndTakenOverWithoutItsMarker()
    {
        await using var usb = await UsbDisk.CreateAsync(11 * ModelFolder.MiB);
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        await swarm[1].AskAsync("donate", "9MB", usb.At("weightswarm"));
        var original = await AddModelAsync(swarm);
        await swarm[0].KillAsync();
        await swarm[1].KillAsync();
        File.Delete(usb.At("weightswarm", ".weightswarm-donation"));

        (await RunAsync("restore", Model, usb.At("out"), "--from", usb.Folder)).Failed(8, "no-space");
        (await RunAsync("restore", Model, swarm.At("out"), "--from", usb.Folder)).Succeeded();
        ModelFolder.AssertSame(original, swarm.At("out"));
        await swarm[2].AskAsync("donate", "all", usb.Folder, "--take-over");
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[2]) == Slices, "the copy to count", Model);
    }

    private static async Task<string> AddModelAsync(Swarm swarm)
    {
        ModelFolder.Write(swarm.At("model"), "weights.bin", Slices * ModelFolder.MiB, seed: 1);
        await swarm.AddAsync(0, swarm.At("model"), Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        return swarm.At("model");
    }

    private static Task<RunResult> RunAsync(params string[] arguments) =>
        CommandLineUnderTest.RunAsync([.. arguments, "--json"]);

    private static async Task<string?> ListStateAsync(params string[] arguments) =>
        (await RunAsync(["ls", "--from", .. arguments])).Succeeded().Json
            .GetProperty("models")[0].GetProperty("state").GetString();
}
