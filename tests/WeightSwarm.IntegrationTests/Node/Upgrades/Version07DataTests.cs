using System.Text.Json.Nodes;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Opens the state that version 0.7 wrote, with its cached parts and its unfinished download.</summary>
public sealed class Version07DataTests
{
    private const string Unfinished = "lab/unfinished";

    [Fact]
    public async Task State_KeepsItsCachedParts_AndFinishesItsDownload_WithoutRepeatingAByte()
    {
        using var work = new WorkFolder();
        var state = ReleasedState.UnpackInto(work.Path, ReleasedState.Version07);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository(Unfinished, work.At("unfinished")));
        PointJobAt(Path.Combine(state, "jobs", "1.json"), hub.Url);

        await using var node = await DaemonProcess.StartAsync(state);

        await Eventually.True(
            async () => (await node.ListAsync("state")).Contains($"{Unfinished} active"), TimeSpan.FromSeconds(90),
            () => $"the download has not finished\n{node.LogTail}");
        await node.SettleAsync();
        Assert.Equal(
            ["signed model-2.bin bytes=1500000-3999999"],
            hub.Log.Where(line => line.StartsWith("signed ", StringComparison.Ordinal)));
        foreach (var model in (string[])[Unfinished, "org/own", "org/cached"])
            await node.AssertRestoresAsync(model, work.At(model.Split('/')[1]));
        await node.AskAsync("restore", "org/partly", work.At("part"), "--files", "model-2.bin");
        Assert.Equal(
            await File.ReadAllBytesAsync(work.At("partly/model-2.bin")),
            await File.ReadAllBytesAsync(work.At("part/model-2.bin")));
    }

    // The job names the port that its hub had when the fixture was written.
    private static void PointJobAt(string file, string hub)
    {
        var job = JsonNode.Parse(File.ReadAllText(file))!;
        job["Hub"] = hub;
        File.WriteAllText(file, job.ToJsonString());
    }
}
