using System.Text.Json;
using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Control;

/// <summary>An owner pins a model that the network needs no further copy of.</summary>
public sealed partial class PinTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task Pin_FetchesAWholeCopy_AndSurvivesARestart()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1, slice: "1MiB");
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, 2 * ModelFolder.MiB);
        var slices = (await swarm.AddAsync(0, folder, Model)).GetProperty("model").GetProperty("slices").GetInt32();
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        await swarm.DonateAsync(1, "2MB");

        var refused = await swarm[1].RunAsync("pin", Model);
        var remedy = DonateCommand().Match(refused.ErrorMessage);
        Assert.True(remedy.Success, refused.ToString());
        await swarm[1].AskAsync("donate", remedy.Groups[1].Value, remedy.Groups[2].Value);
        await swarm[1].AskAsync("pin", Model);
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == slices, "a whole copy", Model);

        await swarm[1].KillAsync();
        await swarm[1].RestartAsync();
        Assert.True(Assert.Single(await ListAsync(swarm[1], "pin")).GetProperty("pinned").GetBoolean());
        Assert.Empty(await ListAsync(swarm[1], "unpin", Model));
        await swarm[1].AskAsync("decline", "--name", "org/*");
        Assert.Equal("declined", (await swarm[1].RunAsync("pin", Model)).ErrorCode);
    }

    [Fact]
    public async Task SeveralModels_AreAllChecked_BeforeAnyIsChanged()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1, slice: "1MiB");
        string[] names = ["org/a", "org/b"];
        foreach (var (seed, name) in names.Index())
        {
            await swarm.AddAsync(0, ModelFolder.Create(swarm.At($"m{seed}"), seed, 2, 2 * ModelFolder.MiB), name);
            await swarm.WaitForCopiesAsync(swarm[1], name, 1);
        }
        await swarm.DonateAsync(1, "6MB");

        Assert.Equal("no-such-model", (await swarm[1].RunAsync("pin", "org/a", "org/typo")).ErrorCode);
        var remedy = DonateCommand().Match((await swarm[1].RunAsync(["pin", .. names])).ErrorMessage);
        Assert.Empty(await ListAsync(swarm[1], "pin"));
        await swarm[1].AskAsync("donate", remedy.Groups[1].Value, remedy.Groups[2].Value);
        await swarm[1].AskAsync(["pin", .. names, "org/a"]);
        foreach (var command in new[] { "unpin", "rm" })
            Assert.Equal("no-such-model", (await swarm[1].RunAsync(command, "org/a", "org/typo")).ErrorCode);
        Assert.Equal(2, (await ListAsync(swarm[1], "pin")).Count);
        Assert.Empty(await ListAsync(swarm[1], ["unpin", .. names]));
        Assert.Equal(2, (await ListAsync(swarm[1], ["rm", .. names, "org/a"])).Count);
    }

    private static async Task<List<JsonElement>> ListAsync(DaemonProcess node, params string[] command) =>
        [.. (await node.AskAsync(command)).GetProperty("models").EnumerateArray()];

    [GeneratedRegex(@"donate (\d+MB) ([^`]+)`")]
    private static partial Regex DonateCommand();
}
