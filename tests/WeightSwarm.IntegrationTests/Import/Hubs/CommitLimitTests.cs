using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>The owner's pause and limits cover the files of attached commits.</summary>
public sealed class CommitLimitTests
{
    private const string Model = LabUnderTest.Model;
    private const int TokenizerBytes = 1_500_000;

    [Fact]
    public async Task LargeFile_WaitsForItsPausedHolder_ThenArrivesUnderALimit_AndIsCounted()
    {
        await using var lab = await LabUnderTest.StartAsync(start: DaemonStart.ShortTimeouts);
        var (swarm, holder) = (lab.Swarm, lab.Swarm[0]);
        await lab.ReleaseAsync((LabUnderTest.Weights, 50_000));
        var commit = await lab.ReleaseAsync(("tokenizer.json", TokenizerBytes));
        await holder.AskAsync("pause");
        await swarm.AddNodesAsync(1, DaemonStart.ShortTimeouts);
        var friend = swarm[1];
        await swarm.JoinAsync([friend]);
        await lab.WaitForMainAsync(friend, commit);
        var before = await CountAsync(holder);

        (await friend.RunAsync("restore", Model, swarm.At("out"))).Failed(7, "unavailable", "is paused");
        Assert.InRange(await CountAsync(holder) - before, 0, TokenizerBytes / 10);

        await holder.AskAsync("limits", "set", "--up", "400kB");
        await holder.AskAsync("resume");
        // The owner's own restore runs during a pause.
        await friend.AskAsync("pause");
        await friend.AskAsync("restore", Model, swarm.At("out"), "--files", "tokenizer.json");

        Assert.Equal(commit.Read("tokenizer.json"), await File.ReadAllBytesAsync(swarm.At("out/tokenizer.json")));
        Assert.InRange(await CountAsync(holder) - before, TokenizerBytes, long.MaxValue);
        Assert.InRange(await CountAsync(friend), TokenizerBytes, long.MaxValue);
    }

    private static async Task<long> CountAsync(DaemonProcess node) =>
        (await node.AskAsync("status")).GetProperty("limits").GetProperty("monthly").GetProperty("bytes").GetInt64();
}
