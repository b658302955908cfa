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
        await AssertRestoresCachedFileAsync(node, work);
    }

    /// <summary>No other node is online, so each cached part may be the last copy.</summary>
    [Fact]
    public async Task CachedParts_AreAdvertisedAndKept_BesideAHalfFetchedOne_InAnOverFullDonation()
    {
        using var work = new WorkFolder();
        var state = ReleasedState.UnpackInto(work.Path, ReleasedState.Version07);
        File.Delete(Path.Combine(state, "jobs", "1.json"));
        var partly = Directory.GetDirectories(state, "org--partly", SearchOption.AllDirectories).Single();
        var half = (await File.ReadAllBytesAsync(work.At("partly/model-3.bin")))[..(ModelFolder.MiB / 2)];
        await File.WriteAllBytesAsync(Path.Combine(partly, "model-3.bin"), half);
        ReleasedState.SetQuota(state, bytes: 1_000_000);

        await using var node = await DaemonProcess.StartAsync(state);

        await Eventually.True(
            async () => (await node.AskAsync("donations")).GetProperty("releases").GetArrayLength() > 0,
            TimeSpan.FromSeconds(90), () => $"no handover is waiting\n{node.LogTail}");
        await node.SettleAsync();
        Assert.Equal([0, 1, 2], await HeldSlices.GetAsync(node, "org/cached", node));
        Assert.Equal([2], await HeldSlices.GetAsync(node, "org/partly", node));
        var donation = (await node.AskAsync("donations")).GetProperty("donations")[0];
        string[] keys = ["slices_held", "slices_in_trash", "slices_cached", "cached_bytes"];
        Assert.Equal([4, 0, 0, 0], keys.Select(key => donation.GetProperty(key).GetInt32()));
        await node.AssertRestoresAsync("org/cached", work.At("cached"));
        await AssertRestoresCachedFileAsync(node, work);
    }

    private static async Task AssertRestoresCachedFileAsync(DaemonProcess node, WorkFolder work)
    {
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
